/**
 * Document listeners that do everything a listener may do: throw, edit, receive changes, and replace other listeners.
 * Each listener rebuilds a copy of the document from its events, and the copy must be complete whenever a call on the
 * document has returned.
 */
import type { Host, HostRandom } from "../../sim/host.ts";
import { equalBytes } from "../../systems/kit/bytes.ts";
import type { DocumentEvent } from "../../systems/crdt/index.ts";
import { isEqual } from "../equal.ts";
import { type Change, namesIn, type Receiver } from "./document-orders.ts";

type Document = Receiver & {
  subscribe(listener: (event: DocumentEvent) => void): () => void;
};

const PROPERTY = "document-listeners";

export class AwkwardListeners {
  readonly #host: Host;
  readonly #document: Document;
  readonly #random: HostRandom;
  readonly #create: () => Receiver;
  readonly #edit: () => void;
  readonly #followers: Set<Receiver> = new Set();
  #cancelLast = (): void => {};
  #throws = 0;

  constructor(host: Host, random: HostRandom, document: Document, create: () => Receiver, edit: () => void) {
    this.#host = host;
    this.#document = document;
    this.#random = random;
    this.#create = create;
    this.#edit = edit;
  }

  addAwkward(): void {
    this.#follow(() => this.#misbehave());
  }

  /**
   * Adds a listener that checks the `fields` and `isLocal` of each event, and publishes the event for the monitor
   * "crdt-any-order".
   */
  addObserver(): void {
    let before = this.#document.read();
    let past = namesIn(this.#document);
    const own = `${this.#host.name}#${this.#host.boot.incarnation}/`;
    this.#follow(({ fields, changes, isLocal }, follower) => {
      const after = follower.read();
      const unnamed = Object.keys(after).filter((at) => !fields.includes(at) && !isEqual(before[at], after[at]));
      this.#host.always(unnamed.length === 0, PROPERTY, () => `an event did not name the changed fields ${unnamed}`);
      const known = new Set(past);
      const news = namesIn(follower).filter((name) => !known.has(name));
      const isOwn = news.length === 1 && news[0]!.startsWith(own);
      this.#host.always(isLocal === isOwn, PROPERTY, () => `the event of [${news}] had isLocal: ${isLocal}`);
      const change: Change = { bytes: changes, isLocal, news, past };
      this.#host.observe("document.event", () => () => change);
      before = after;
      past = [...past, ...news];
    });
  }

  /**
   * Runs `change`, and checks that it notified every listener and threw exactly as many errors as the listeners threw.
   */
  during(change: () => void): void {
    let actual = 0;
    this.#throws = 0;
    try {
      change();
    } catch (error) {
      if (!(error instanceof AggregateError)) {
        // Compare every listener's copy, because a faulty rollback could change the state without changing the version.
        this.#compare([...this.#followers]);
        throw error;
      }
      actual = error.errors.length;
    }
    const version = this.#document.version();
    this.#compare([...this.#followers].filter((follower) => !equalBytes(follower.version(), version)));
    const expected = this.#throws;
    this.#host.always(actual === expected, PROPERTY, () => ({ about: "errors", actual, expected }));
  }

  #compare(followers: readonly Receiver[]): void {
    for (const follower of followers) {
      const missed = (): string[] => namesIn(this.#document).filter((name) => !namesIn(follower).includes(name));
      const details = (): string => `a listener's copy differs after a call; the updates that it lacks: [${missed()}]`;
      this.#host.always(isEqual(follower.read(), this.#document.read()), PROPERTY, details);
    }
  }

  /**
   * Subscribes a listener that applies each event to its own copy of the document (the follower), and then calls
   * `then`. Returns a function that unsubscribes it.
   */
  #follow(then: (event: DocumentEvent, follower: Receiver) => void): () => void {
    const follower = this.#create();
    follower.receive(this.#document.save());
    this.#followers.add(follower);
    const cancel = this.#document.subscribe((event) => {
      this.#host.always(this.#followers.has(follower), PROPERTY, () => "a cancelled one was called");
      this.#host.always(follower.receive(event.changes), PROPERTY, () => "an event came before one that it needs");
      then(event, follower);
    });
    return () => {
      cancel();
      this.#followers.delete(follower);
    };
  }

  #misbehave(): void {
    const random = this.#random;
    // Each edit triggers every listener on every node, so at a higher rate the edits would never die out.
    if (random.chance(20_000)) this.#edit();
    if (random.chance(20_000)) this.#document.receive(this.#document.save());
    if (random.chance(50_000)) {
      this.#cancelLast();
      this.#cancelLast = this.#follow(() => {});
    }
    if (!random.chance(100_000)) return;
    this.#throws += 1;
    throw new Error("This listener throws on purpose.");
  }
}

/** Listeners that do all that a document allows: they throw, edit, receive, and replace each other. */
import type { Host } from "../../sim/host.ts";
import type { CrdtDocument, DocumentEvent } from "../../systems/crdt/index.ts";

type Document = Pick<CrdtDocument<never>, "receive" | "save"> & {
  subscribe(listener: (event: DocumentEvent) => void): () => void;
};

export class AwkwardListeners {
  readonly #host: Host;
  readonly #document: Document;
  readonly #edit: () => void;
  readonly #cancels: (() => void)[] = [];
  #throws = 0;

  constructor(host: Host, document: Document, edit: () => void) {
    this.#host = host;
    this.#document = document;
    this.#edit = edit;
  }

  /** `follower` is a copy of the document. It gets only this listener's events, so it shows a gap or a wrong order. */
  add(follower: Document): void {
    const host = this.#host;
    this.#document.subscribe(({ changes }) => {
      host.always(follower.receive(changes), "document-listeners", () => "an event came before one that it needs");
      this.#misbehave();
    });
  }

  /** Makes a change, which must throw exactly the errors of the listeners. */
  during(change: () => void): void {
    let actual = 0;
    this.#throws = 0;
    try {
      change();
    } catch (error) {
      if (!(error instanceof AggregateError)) throw error;
      actual = error.errors.length;
    }
    const expected = this.#throws;
    this.#host.always(actual === expected, "document-listeners", () => ({ about: "errors", actual, expected }));
  }

  #misbehave(): void {
    const { random } = this.#host;
    // Every listener of every node sees an edit, so a higher rate would never let the edits end.
    if (random.chance(20_000)) this.#edit();
    if (random.chance(20_000)) this.#document.receive(this.#document.save());
    if (random.chance(50_000)) this.#replaceLast();
    if (!random.chance(100_000)) return;
    this.#throws += 1;
    throw new Error("This listener throws on purpose.");
  }

  #replaceLast(): void {
    for (const cancel of this.#cancels.splice(0)) cancel();
    let isActive = true;
    const listener = (): void => this.#host.always(isActive, "document-listeners", () => "a cancelled one was called");
    this.#cancels.push(this.#document.subscribe(listener), () => (isActive = false));
  }
}

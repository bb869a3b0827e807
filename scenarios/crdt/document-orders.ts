/** Checks that a document takes changes in any order and any number of times, by giving a run's events to new ones. */
import type { Monitor, Violation } from "../../checkers/monitor.ts";
import { Random } from "../../sim/random.ts";

/** `news`: the names of the updates that the event added to `past`. */
export type Change = {
  readonly bytes: Uint8Array;
  readonly isLocal: boolean;
  readonly news: readonly string[];
  readonly past: readonly string[];
};

export type Receiver = {
  receive(bytes: Uint8Array): boolean;
  readonly fields: { readonly updates: { read(): readonly { readonly name?: string }[] } };
  read(): { readonly [field: string]: unknown };
  save(): Uint8Array;
  version(): Uint8Array;
  changesSince(version: Uint8Array): Uint8Array;
};

type Create = (logBytesMax?: number) => Receiver;

/** How many of the following updates a receiver gets while one is withheld. The cost is otherwise quadratic. */
const FOLLOWING_MAX = 12;

export function namesIn(document: Receiver): string[] {
  return document.fields.updates.read().map(({ name }) => name!);
}

export function documentOrders(create: Create): Monitor<{ "document.event": () => Change }> {
  const events: Change[] = [];
  const violations: Violation[] = [];
  const finish = (): void => {
    try {
      checkOrders(events, create);
    } catch (error) {
      violations.push({ message: `a new document ${(error as Error).message}` });
    }
  };
  const written = new Set<string>();
  const keep = (get: () => Change): void => {
    const event = get();
    if (event.isLocal) written.add(event.news[0]!);
    // A crash in the middle of a call can keep an update on disk whose event is lost.
    if ([...event.past, ...event.news].every((name) => written.has(name))) events.push(event);
    else if (event.isLocal) written.delete(event.news[0]!);
  };
  return { name: "crdt-any-order", violations, finish, listens: { "document.event": keep } };
}

function checkOrders(events: readonly Change[], create: Create): void {
  const random = new Random(String(events.at(-1)?.bytes), "any-order");
  const updates = events.filter(({ isLocal }) => isLocal);
  // Without a log, its saves are much cheaper to load.
  const reference = create(0);
  for (const [i, withheld] of updates.entries()) {
    const order = `that lacks ${withheld.news}`;
    const receiver = create();
    deliver(receiver, reference.save(), order);
    // The updates that depend on the withheld one must wait for it, and all others must apply.
    const dependent = updates.filter(({ past }) => past.includes(withheld.news[0]!)).slice(0, FOLLOWING_MAX);
    const later = updates.slice(i + 1, updates.indexOf(dependent.at(-1) ?? withheld) + 1);
    for (const { bytes, news, past } of later) {
      const waits = past.includes(withheld.news[0]!);
      if (deliver(receiver, bytes, order) !== waits) continue;
      throw new Error(
        `${order} ${waits ? "accepted" : "held back"} ${news}, whose writer ${waits ? "had" : "lacked"} it`,
      );
    }
    deliver(reference, withheld.bytes, "in the order of writing");
  }
  // The events of other nodes have several updates, or whole saves.
  const mixed = [...updates, ...events.filter(() => random.chance(150_000))];
  for (const [order, all] of Object.entries({ reverse: updates.toReversed(), random: random.shuffle(mixed) })) {
    const [receiver, peer] = [create(), create()];
    const arrived = new Set<string>();
    for (const { bytes, news } of all) {
      deliver(receiver, bytes, `in ${order} order`);
      for (const name of news) arrived.add(name);
      const shown = new Set(namesIn(receiver));
      for (const {
        news: [name],
        past,
      } of updates) {
        const lacking = past.find((each) => !shown.has(each));
        if (shown.has(name!) && lacking !== undefined)
          throw new Error(`in ${order} order shows ${name} without ${lacking}, which its writer had`);
        if (!shown.has(name!) && lacking === undefined && arrived.has(name!))
          throw new Error(`in ${order} order still holds back ${name}, although it has all earlier updates`);
      }
      if (random.chance(100_000)) passOn(receiver, peer, order);
    }
    if (JSON.stringify(receiver.read()) !== JSON.stringify(reference.read()))
      throw new Error(`in ${order} order differs from one in the order of writing`);
  }
}

/** The order of arrival also shapes the log from which a document serves its peers. */
function passOn(receiver: Receiver, peer: Receiver, order: string): void {
  deliver(peer, receiver.changesSince(peer.version()), `behind one in ${order} order`);
  if (JSON.stringify(peer.read()) !== JSON.stringify(receiver.read()))
    throw new Error(`in ${order} order left its peer different after changesSince`);
}

function deliver(receiver: Receiver, bytes: Uint8Array, order: string): boolean {
  try {
    return receiver.receive(bytes);
  } catch (error) {
    throw new Error(`${order} refused valid changes: ${(error as Error).message}`);
  }
}

/**
 * Checks that a document accepts changes in any order and any number of times, by replaying a run's events into new
 * documents.
 */
import type { Monitor, Violation } from "../../checkers/monitor.ts";
import { Random } from "../../sim/random.ts";
import { isEqual } from "../equal.ts";

/**
 * A recorded event of a document. `past` has the names of the updates that the document had before the event, and
 * `news` the names of those that the event added.
 */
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

/**
 * While one update is withheld from a test document, it receives later updates only until this many depend on the
 * withheld one. Without a limit the check would take quadratic time.
 */
const FOLLOWING_MAX = 12;

export function namesIn(document: Receiver): string[] {
  return document.fields.updates.read().map(({ name }) => name!);
}

export function documentOrders(create: Create): Monitor<{ "document.event": () => Change }> {
  const events: Change[] = [];
  const violations: Violation[] = [];
  const written = new Set<string>();
  const keep = (event: Change): void => {
    // Skip an event that depends on an update whose own event was never recorded. A crash during a call can leave such
    // an update on disk.
    if (![...event.past, ...(event.isLocal ? [] : event.news)].every((name) => written.has(name))) return;
    for (const name of event.news) written.add(name);
    events.push(event);
  };
  const finish = (): void => void violations.push(...checkOrders(events, create));
  return { name: "crdt-any-order", violations, finish, listens: { "document.event": (get) => keep(get()) } };
}

function checkOrders(events: readonly Change[], create: Create): Violation[] {
  const random = new Random(String(events.at(-1)?.bytes), "any-order");
  const updates = events.filter(({ isLocal }) => isLocal);
  // The reference document keeps no log of updates, which makes its saves much cheaper to load.
  const reference = create(0);
  let order = "";
  try {
    for (const [i, { bytes, news: withheld }] of updates.entries()) {
      order = `that lacks ${withheld}`;
      const receiver = create();
      receiver.receive(reference.save());
      const waits = ({ past }: Change): boolean => past.includes(withheld[0]!);
      const last = updates.filter(waits).slice(0, FOLLOWING_MAX).at(-1);
      for (const each of updates.slice(i + 1, updates.indexOf(last!) + 1))
        if (receiver.receive(each.bytes) === waits(each))
          throw new Error(waits(each) ? `accepted ${each.news}, whose writer had it` : `held back ${each.news}`);
      reference.receive(bytes);
    }
    // Mix in a sample of all events, because an event for received changes may carry several updates or a whole save.
    const mixed = [...updates, ...events.filter(() => random.chance(150_000))];
    for (const [name, all] of Object.entries({ reverse: updates.toReversed(), random: random.shuffle(mixed) })) {
      order = `in ${name} order`;
      const receiver = create();
      const peer = create();
      let waiting: Change[] = [];
      for (const event of all) {
        receiver.receive(event.bytes);
        const shown = new Set(namesIn(receiver));
        const isShown = (name: string): boolean => shown.has(name);
        for (const { news, past } of updates) {
          const lacking = past.find((each) => !shown.has(each));
          if (shown.has(news[0]!) && lacking) throw new Error(`shows ${news} without ${lacking}, which its writer had`);
        }
        // Check that an event is still unapplied only if the receiver lacks an edit that the sender had before the
        // event.
        waiting = [...waiting, event].filter(({ news }) => !news.every(isShown));
        for (const { news, past } of waiting) if (past.every(isShown)) throw new Error(`still holds back ${news}`);
        // Occasionally check `changesSince` too, because arrival order also affects the log from which a document
        // serves its peers.
        if (!random.chance(100_000)) continue;
        peer.receive(receiver.changesSince(peer.version()));
        if (!isEqual(peer.read(), receiver.read())) throw new Error("left its peer different after changesSince");
      }
      if (!isEqual(receiver.read(), reference.read())) throw new Error("differs from one in the order of writing");
    }
    return [];
  } catch (error) {
    return [{ message: `a new document ${order}: ${(error as Error).message}` }];
  }
}

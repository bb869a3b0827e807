/**
 * The responses and requests that a node owes to its peers. Each one must be sent exactly once: at once, or when the
 * state that it depends on is durable. Only a new term cancels a debt.
 */
import type { RaftMessageRecord } from "../record.ts";
import { describe, type Turn } from "./turn.ts";

/** The fields that the message must have. */
type Owed = { readonly kind: RaftMessageRecord["kind"]; readonly to: number; readonly [field: string]: unknown };

/** A leader sends these unasked; other rules judge them. */
const UNASKED: ReadonlySet<string> = new Set(["append", "heartbeat", "snapshot-chunk", "timeout-now"]);

export class Debts {
  readonly #now: Owed[] = [];
  #whenDurable: Owed[] = [];
  /** Acknowledgements that may be left out, because a later one says as much. */
  readonly #covered: WeakSet<Owed> = new WeakSet();

  oweNow(message: Owed): void {
    this.#now.push(message);
  }

  oweWhenDurable(message: Owed): void {
    this.#whenDurable.push(message);
  }

  /** Call it last in each turn. */
  settle(turn: Turn): void {
    const { before, after, input, report } = turn;
    if (after.term !== before.term) this.#whenDurable = this.#whenDurable.filter(({ term }) => term === after.term);
    for (const message of turn.sent) {
      if (turn.hasSlack && message.kind === "append-reply" && message.isSuccess)
        for (const owed of this.#whenDurable)
          if (owed.to === message.to && owed["isSuccess"] && Number(owed["index"]) <= message.index)
            this.#covered.add(owed);
      if (UNASKED.has(message.kind) || pay(this.#now, message)) continue;
      if (!pay(this.#whenDurable, message)) {
        const owed = [...this.#now, ...this.#whenDurable].findLast(({ to }) => to === message.to);
        const instead = owed === undefined ? "which nothing asked for" : `instead of ${describe(owed)}`;
        const differences =
          owed?.kind !== message.kind
            ? []
            : [{ about: message.kind, actual: message, expected: { ...message, ...owed } }];
        report("raft.responses", `sent ${describe(message)} after ${describe(input)}, ${instead}`, differences);
      } else if (message.term > after.durableTerm)
        report("raft.responses", `sent ${describe(message)} before that term was durable`);
    }
    const isDurable =
      after.durableTerm === after.term && after.durableVote === after.vote && after.durableIndex === after.lastIndex;
    const unpaid = this.#now[0] ?? (isDurable ? this.#whenDurable.find((owed) => !this.#covered.has(owed)) : undefined);
    if (isDurable) this.#whenDurable.length = 0;
    if (unpaid === undefined) return;
    const why = this.#now.length > 0 ? "" : `, though it counts its log as durable up to entry ${after.durableIndex}`;
    report("raft.responses", `did not send ${describe(unpaid)} after ${describe(input)}${why}`);
    this.#now.length = 0;
  }
}

function pay(debts: Owed[], message: { readonly [field: string]: unknown }): boolean {
  const at = debts.findIndex((owed) => {
    for (const field in owed) if (owed[field] !== message[field]) return false;
    return true;
  });
  if (at !== -1) debts.splice(at, 1);
  return at !== -1;
}

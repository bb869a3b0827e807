/**
 * Compares the result of each log entry that a replica of the KV store applies with a reference model of the store.
 *
 * Replicas that run the same code agree on the same mistake, and a client whose write timed out cannot know whether it
 * took effect. This file therefore implements the specification a second time: a write takes effect at most once, and
 * its retry gets the first result until a later write of its session has taken effect (Raft thesis, section 6.3). The
 * model executes each entry once, when the first replica applies it, and every replica must get the same result. It
 * evicts no session, so it suits runs with fewer than 100,000 clients.
 *
 * This monitor sees neither reads nor entries that no replica reported. The Raft monitor and the linearizability
 * checker cover those.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { KvAppliedRecord, KvRecords, KvWriteRecord } from "./record.ts";

type Result = KvAppliedRecord["result"];
/** A session's most recently executed write. `floor` is the highest sequence number among its earlier writes. */
type Session = {
  readonly index: number;
  readonly sequence: number;
  readonly isSwapped: boolean;
  readonly floor: number;
};

/** Maximum number of violations to record. Later violations in the same run add no information. */
const VIOLATIONS_MAX = 50;

export class KvStoreMonitor implements Monitor<KvRecords> {
  readonly name = "kv.answer-follows-log";
  readonly listens: Listeners<KvRecords> = {
    "kv.applied": (record, { host, isQuarantined }) => {
      if (!isQuarantined) this.applied(host, record);
    },
  };
  readonly violations: Violation[] = [];
  readonly #sessions: Map<number, Session> = new Map();
  readonly #values: Map<string, string> = new Map();
  /** The expected result of each log entry, as text, by index. */
  readonly #answers: Map<number, string> = new Map();
  /** For each log entry, its session's write that the model compared it with. */
  readonly #earlier: Map<number, Session | undefined> = new Map();
  #lastIndex = 0;

  /**
   * Checks an entry that a replica has applied. Call this in execution order. The model then sees every entry, because
   * a snapshot contains only entries that some replica has already applied.
   */
  applied(host: string, record: KvAppliedRecord): void {
    const { index, session, sequence, write, result, error } = record;
    if (index > this.#lastIndex) {
      this.#lastIndex = index;
      this.#earlier.set(index, this.#sessions.get(session));
      this.#answers.set(index, textOf(this.#execute(record)));
    }
    const expected = this.#answers.get(index) ?? "an entry that no replica had applied";
    if (textOf(result) === expected || this.violations.length >= VIOLATIONS_MAX) return;
    const entry = `entry ${index} (request ${sequence} of session ${session})`;
    const earlier = this.#earlier.get(index);
    // The text after a colon is no part of the failure's kind.
    const basis = earlier
      ? `the session's last write was request ${earlier.sequence}, in entry ${earlier.index}`
      : "the session is new";
    const message = `${host} applied ${entry} with the result ${textOf(result)}; according to the log, it is ${expected}: ${basis}.${error ? ` The store returned the error "${error}"` : ""}`;
    const about = [JSON.stringify(write.key), ...(earlier ? [`entry ${earlier.index}`] : []), "sessions", "snapshot"];
    this.violations.push({ message, about });
  }

  #execute({ index, session, sequence, write }: KvAppliedRecord): Result {
    const last = this.#sessions.get(session);
    if (sequence === last?.sequence) return { isSwapped: last.isSwapped, isRepeated: true };
    if (last !== undefined && sequence <= last.floor) return null;
    const isSwapped = this.#write(write);
    this.#sessions.set(session, {
      index,
      sequence,
      isSwapped,
      floor: Math.max(last?.floor ?? -1, last?.sequence ?? -1),
    });
    return { isSwapped, isRepeated: false };
  }

  #write(write: KvWriteRecord): boolean {
    const { f, key } = write;
    if (f === "cas" && (this.#values.get(key) ?? null) !== write.value[0]) return false;
    if (f === "delete") this.#values.delete(key);
    else if (f === "put") this.#values.set(key, write.value);
    else if (f === "cas") this.#values.set(key, write.value[1]);
    else throw new RangeError(`KvStoreMonitor does not know the operation ${JSON.stringify(f satisfies never)}.`);
    return true;
  }
}

function textOf(result: Result): string {
  if (result === null) return "refused";
  const applied = result.isSwapped ? "applied" : "applied, but not swapped";
  return result.isRepeated ? `${applied} as a duplicate` : applied;
}

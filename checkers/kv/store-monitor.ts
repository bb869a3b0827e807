/**
 * Watches what the replicas of the store make of their log, and compares it with the store's specification.
 *
 * Replicas that run the same code agree on the same mistake, and a client whose session expired cannot know what became
 * of its write. So the specification is written a second time here, in the plainest way: sessions, their expiry by log
 * time, the memory of the last answer (Raft thesis, section 6.3). Each entry is executed once, when the first replica
 * applies it; every replica has to answer the same. Which session makes room for a new one, and how soon an expired one
 * goes, are design rules.
 *
 * What it cannot see: entries that no replica told of, and reads. Those are for the Raft monitor and the
 * linearizability checker.
 */

import { addViolation, designRule } from "../design-rule.ts";
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import type { KvAppliedRecord, KvCommandRecord, KvRecords, KvResultRecord, KvWriteRecord } from "./record.ts";

export type KvStoreLimits = {
  readonly sessionTtlUs: number;
  readonly logTimeAdvanceUsMax: number;
  readonly sessionsMax: number;
};

type KnownSession = { sequence: number; isSwapped: boolean; activeUs: number; activeIndex: number };

/** Violations kept; later ones of a broken run say nothing new. */
const VIOLATIONS_MAX = 50;

export class KvStoreMonitor implements Monitor<KvRecords> {
  readonly name = "kv.answer-follows-log";
  readonly listens: Listeners<KvRecords> = {
    "kv.applied": (record, { isQuarantined }) => {
      if (!isQuarantined) this.applied(record);
    },
  };
  readonly violations: Violation[] = [];
  readonly #limits: KvStoreLimits;
  readonly #sessions: Map<number, KnownSession> = new Map();
  readonly #values: Map<string, string> = new Map();
  /** The right answer to each entry, by index. */
  readonly #answers: Map<number, string> = new Map();
  /** The entry in which each request took effect. However sessions are kept, there is only one. */
  readonly #performedAt: Map<string, number> = new Map();
  #lastIndex = 0;
  #logTimeUs = 0;
  #hasEvicted = false;

  constructor(limits: KvStoreLimits) {
    this.#limits = limits;
  }

  /** In the order of the replicas' steps: nobody restores a snapshot of entries that nobody had applied before. */
  applied(record: KvAppliedRecord): void {
    // With other sessions, the store also performs other writes.
    if (this.violations.every((each) => each.designRule === undefined)) this.#compare(record);
    const { host, index, command, result } = record;
    if (command.kind !== "write" || result.status !== "applied" || result.isRepeated) return;
    const request = `request ${command.sequence} of session ${command.session}`;
    const first = this.#performedAt.get(request) ?? index;
    this.#performedAt.set(request, first);
    if (first === index) return;
    const message = `${host} performed ${request} twice: in the entries ${first} and ${index}.`;
    addViolation(this.violations, { message, about: ["sessions", "snapshot"] }, 1);
  }

  #compare({ host, index, command, result }: KvAppliedRecord): void {
    if (index > this.#lastIndex) {
      this.#lastIndex = index;
      this.#answers.set(index, textOf(this.#execute(index, command)));
    }
    const expected = this.#answers.get(index);
    const found = textOf(result);
    if (found === expected || this.violations.length >= VIOLATIONS_MAX) return;
    const asked =
      command.kind === "register" ? "register" : `request ${command.sequence} of session ${command.session}`;
    const right = expected ?? "an entry that no replica had applied";
    const message = `${host} applied entry ${index} (${asked}) with the result ${found}; according to the log, it is ${right}.`;
    const key = command.kind === "write" ? [JSON.stringify(command.write.key)] : [];
    const { sessionTtlUs, sessionsMax } = this.#limits;
    const limits = `At most ${sessionsMax} sessions are kept, each for ${sessionTtlUs / 1000} ms after its last request.`;
    const isOfSession = [found, expected].includes("unknown-session");
    const about = [...key, "sessions", "snapshot"];
    const isOfDesign = isOfSession && (expected === "unknown-session" || this.#hasEvicted);
    const rule = isOfDesign && { designRule: designRule() };
    this.violations.push({ message: isOfSession ? `${message} ${limits}` : message, about, ...rule });
  }

  #execute(index: number, command: KvCommandRecord): KvResultRecord {
    this.#advance(command.proposedUs);
    if (command.kind === "register") {
      if (this.#sessions.size >= this.#limits.sessionsMax)
        this.#hasEvicted = this.#sessions.delete(this.#idleLongest());
      this.#sessions.set(index, { sequence: 0, isSwapped: false, activeUs: this.#logTimeUs, activeIndex: index });
      return { status: "registered", session: index };
    }
    const session = this.#sessions.get(command.session);
    if (session === undefined) return { status: "unknown-session" };
    session.activeUs = this.#logTimeUs;
    session.activeIndex = index;
    if (command.sequence < session.sequence) return { status: "stale-sequence" };
    const isRepeated = command.sequence === session.sequence;
    if (!isRepeated) {
      session.sequence = command.sequence;
      session.isSwapped = this.#write(command.write);
    }
    return { status: "applied", isSwapped: session.isSwapped, isRepeated };
  }

  /** The first entry of all sets the clock; from then on it goes forward only, and by a little an entry. */
  #advance(proposedUs: number): void {
    const limitUs = this.#logTimeUs === 0 ? proposedUs : this.#logTimeUs + this.#limits.logTimeAdvanceUsMax;
    this.#logTimeUs = Math.max(this.#logTimeUs, Math.min(proposedUs, limitUs));
    this.#sessions.forEach(({ activeUs }, id) => {
      if (this.#logTimeUs - activeUs >= this.#limits.sessionTtlUs) this.#sessions.delete(id);
    });
  }

  #idleLongest(): number {
    let oldest = { id: 0, activeIndex: Number.POSITIVE_INFINITY };
    for (const [id, { activeIndex }] of this.#sessions)
      if (activeIndex < oldest.activeIndex) oldest = { id, activeIndex };
    return oldest.id;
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

function textOf(result: KvResultRecord): string {
  if (result.status === "registered") return `session ${result.session}`;
  if (result.status !== "applied") return result.status;
  const applied = result.isSwapped ? "applied" : "applied, but not swapped";
  return result.isRepeated ? `${applied} as a duplicate` : applied;
}

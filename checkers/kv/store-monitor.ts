/**
 * Compares the result of each log entry that a replica of the KV store applies with a reference model of the store.
 *
 * Replicas that run the same code agree on the same mistake, and a client whose session expired cannot know whether its
 * write took effect. This file therefore implements the specification a second time, as simply as possible: sessions,
 * their expiry by log time, and the cached last result (Raft thesis, section 6.3). The model executes each entry once,
 * when the first replica applies it, and every replica must get the same result. Which session is evicted for a new
 * one, and how soon an expired session is removed, are design rules: a difference there only warns.
 *
 * This monitor sees neither reads nor entries that no replica reported. The Raft monitor and the linearizability
 * checker cover those.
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

/** Maximum number of violations to record. Later violations in the same run add no information. */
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
  /** The expected result of each log entry, as text, by index. */
  readonly #answers: Map<number, string> = new Map();
  /**
   * The index of the entry in which each request took effect. A request must take effect only once, however sessions
   * are managed.
   */
  readonly #performedAt: Map<string, number> = new Map();
  #lastIndex = 0;
  #logTimeUs = 0;
  #hasEvicted = false;

  constructor(limits: KvStoreLimits) {
    this.#limits = limits;
  }

  /**
   * Checks an entry that a replica has applied. Call this in execution order. The model then sees every entry, because
   * a snapshot contains only entries that some replica has already applied.
   */
  applied(record: KvAppliedRecord): void {
    // Stop comparing once a design rule is broken: the store then has other sessions than the model, so it also
    // performs other writes.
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

  /**
   * Advances the log time towards `proposedUs`, and removes expired sessions. The first entry sets the time. After that
   * it never decreases, and grows by at most `logTimeAdvanceUsMax` per entry.
   */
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

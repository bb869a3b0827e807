/**
 * Monitors the locks of the transaction layer. It compares what sessions report with each other, with the commits that
 * replicas apply, and with the ranges' leases. `TransactionMonitor` checks the other properties of the same
 * transactions.
 */
import type { HostRecords, Listeners, Moment, Monitor, Violation } from "../monitor.ts";
import { AppliedCommands } from "../ranges/applied-commands.ts";
import type { RangeRecords } from "../ranges/records.ts";
import { type RuleCheck, holds, quoted } from "./transaction-state.ts";
import { conflict, ExclusionRules, type Lock } from "./lock-exclusion.ts";
import { LossRules } from "./lock-losses.ts";
import { checkWanted } from "./lock-releases.ts";
import type { AppliedRecord, CoordinatorRecord, LockRecords, ModeRecord, TxnRecords } from "./record.ts";

type Records = TxnRecords & LockRecords & Pick<RangeRecords, "ranges.tenure" | "ranges.step">;
type Wait = { readonly key: string; readonly mode: ModeRecord | null; wasInCycle: boolean };
/** A commit in progress. Its writes rely on the session-level locks on `keys`, even after the session releases them. */
type Commit = { readonly txn: string; readonly keys: readonly string[]; hasLostLock: boolean };
type Session = { readonly host: string; readonly locks: Map<number, Lock>; wait: Wait | null; commit: Commit | null };

export class LockMonitor implements Monitor<Records> {
  readonly name: string = "locks";
  readonly violations: Violation[] = [];
  readonly listens: Listeners<Records & HostRecords> = {
    "txn.locker": (record, moment) => this.#locker(record, moment),
    "txn.coordinator": (record, { host }) => this.#coordinator(record, host),
    "txn.wanted": (wanted, { host }) => void this.#wanted.set(host, wanted),
    "txn.applied": (record) => this.#applied(record),
    "txn.lock-table": (record, moment) => {
      if (record.kind === "table") this.#tables.set(moment.host, record.inspect);
      else this.#losses.table(record, moment);
      if (record.kind === "lost") this.#countPath(record.cause);
      if (record.kind !== "released") return;
      const session = this.#sessions.get(record.session);
      const lock = session?.locks.get(record.number);
      this.#check(lock === undefined || lock.txn === session!.commit?.txn, "release-has-cause", () => {
        return `${moment.host} released the lock of ${record.session} on ${quoted(lock!.key)}, which that session still holds.`;
      });
    },
    "ranges.tenure": (record, moment) => this.#tenure(record, moment.incarnation),
    "ranges.step": (record) => this.#losses.step(record),
    "host.down": (host) => {
      this.#tables.delete(host);
      for (const [id, session] of this.#sessions) if (session.host === host) this.#sessions.delete(id);
    },
  };
  /** Counts how often each case of the protocol occurred, such as a wait, an upgrade or a deadlock. */
  readonly paths: Map<string, number> = new Map();
  readonly #check: RuleCheck = (condition, property, message) => {
    if (!condition) this.violations.push({ property, message: message() });
  };
  readonly #prefix: string;
  readonly #sessions = new Map<string, Session>();
  readonly #tables = new Map<string, () => readonly string[]>();
  /**
   * For each host, the locks that its application says it holds. The host's next commit checks and clears the entry.
   */
  readonly #wanted = new Map<string, LockRecords["txn.wanted"]>();
  /** The session-level locks whose loss was reported to the application, as "session key". */
  readonly #lost = new Set<string>();
  readonly #commands = new AppliedCommands();
  readonly #exclusion = new ExclusionRules(this.#check);
  readonly #losses: LossRules;
  #grants = 0;

  /** `prefix` is prepended to the service's keys to form the keys of the range store. */
  constructor(prefix: string) {
    this.#prefix = prefix;
    this.#losses = new LossRules(this.#check, prefix);
  }

  judged(): number {
    return this.#grants;
  }

  /** Describes a lock or waiter that some node still has, or returns null if there is none. */
  leftover(): string | null {
    for (const [host, inspect] of this.#tables)
      for (const key of inspect()) return `${host} still has a lock or a waiter on ${quoted(key)}`;
    return null;
  }

  #locker(record: LockRecords["txn.locker"], { host, timeUs }: Moment): void {
    const { session: id } = record;
    const session = this.#sessions.get(id) ?? { host, locks: new Map<number, Lock>(), wait: null, commit: null };
    const held = [...session.locks.values()];
    this.#sessions.set(id, session);
    if (record.kind === "granted") {
      if (held.some(({ key }) => key === record.key)) this.#countPath("upgrade");
      session.locks.set(record.number, this.#exclusion.grant(record, timeUs));
      this.#grants += 1;
    }
    if (record.kind === "released") for (const number of record.numbers) session.locks.delete(number);
    if (record.kind === "resumed") session.wait = null;
    if (record.kind === "waiting") {
      session.wait = { key: record.key, mode: record.mode, wasInCycle: false };
      this.#countPath("wait");
      for (const each of this.#sessions.values())
        if (each.wait !== null) each.wait.wasInCycle ||= this.#isInCycle(each);
    }
    if (record.kind === "deadlock") {
      this.#countPath("deadlock");
      this.#check(session.wait?.wasInCycle === true, "real-deadlock", () => {
        return `${id} was told of a deadlock, but no holder of its key has waited for it, directly or not.`;
      });
    }
    if (record.kind !== "lost") return;
    this.#countPath(record.key === null ? "lost" : "session-lost");
    const { commit } = session;
    // Skip this report if the commit is failing for a loss that a heartbeat already reported, because that loss was
    // checked then.
    if (record.key === null && commit?.hasLostLock) return;
    if (record.key !== null && commit?.keys.includes(record.key)) commit.hasLostLock = true;
    if (record.key !== null) this.#lost.add(`${id} ${record.key}`);
    const oldest = held.find(({ key }) => key === record.key);
    if (record.isUnconfirmed) this.#losses.unconfirmed(id, record.key!, timeUs - (oldest?.grantedUs ?? timeUs));
    else this.#losses.reported(id, held, record.key);
  }

  /**
   * True if the session is in a wait-for cycle. Only lock holders count, because a position in a wait queue never
   * justifies a deadlock error.
   */
  #isInCycle(start: Session): boolean {
    const reached = new Set([start]);
    for (const session of reached) {
      const { wait } = session;
      if (wait === null) continue;
      const isInTheWay = (lock: Lock): boolean =>
        lock.key === wait.key && (wait.mode === null ? lock.isWrite : conflict(lock.mode, wait.mode));
      for (const other of this.#sessions.values()) {
        if (other === session || ![...other.locks.values()].some(isInTheWay)) continue;
        if (other === start) return true;
        reached.add(other);
      }
    }
    return false;
  }

  #coordinator(record: CoordinatorRecord, host: string): void {
    const { txn } = record;
    const id = txn.split("/")[0]!;
    const session = this.#sessions.get(id);
    const held = [...(session?.locks.values() ?? [])];
    if (record.kind === "snapshot") for (const lock of held) lock.nextSnapshot ??= record.timestamp;
    if (record.kind === "commit") {
      this.#exclusion.requestCommit(txn, record.writes, held);
      this.#losses.requestCommit(txn, record.writes, held);
      const wanted = this.#wanted.get(host);
      this.#wanted.delete(host);
      if (wanted !== undefined) checkWanted(this.#check, wanted, { id, held, lost: this.#lost });
      const keys = held.filter((lock) => lock.txn === "" && record.writes.length > 0).map(({ key }) => key);
      if (session !== undefined) session.commit = { txn, keys, hasLostLock: false };
    }
    if (record.kind === "outcome" && session?.commit?.txn === txn) session.commit = null;
    if (record.kind === "outcome" && record.outcome === "committed") this.#commit(txn, record.timestamp);
  }

  #applied({ range, index, steps }: AppliedRecord): void {
    if (!this.#commands.isNew(range, index)) return;
    for (const step of steps)
      if (step.kind === "one-phase" || (step.kind === "record" && step.status === "committed"))
        this.#commit(step.txn, step.timestamp);
  }

  #commit(txn: string, timestamp: number): void {
    if (this.#exclusion.commit(txn, timestamp).some((lock) => lock.hasOutlastedTenure)) this.#countPath("inherited");
  }

  #tenure(record: RangeRecords["ranges.tenure"], incarnation: number): void {
    if (!record.isOpen) return;
    this.#losses.tenure(record, incarnation);
    for (const { locks } of this.#sessions.values())
      for (const lock of locks.values()) lock.hasOutlastedTenure ||= holds(record, this.#prefix + lock.key);
  }

  #countPath(path: string): void {
    this.paths.set(path, (this.paths.get(path) ?? 0) + 1);
  }
}

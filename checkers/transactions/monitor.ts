/**
 * Monitors each transaction from its coordinator's steps to the rows that it writes. Each violation names the rule that
 * it breaks.
 */
import type { HostRecords, Listeners, Monitor, Violation } from "../monitor.ts";
import { AppliedCommands } from "../ranges/applied-commands.ts";
import { type RuleCheck, type TransactionState, newTransaction, quoted } from "./transaction-state.ts";
import { checkMissing, checkRecord, checkRemoval } from "./record-rules.ts";
import type { AppliedRecord, CoordinatorRecord, ServedRecord, TxnRecords, TxnStep } from "./record.ts";
import { RowRules } from "./row-rules.ts";
import { VersionRules } from "./version-rules.ts";

/** Maximum amount, in microseconds, by which logical ticks may advance a hybrid clock beyond the fastest wall clock. */
const COUNTED_US_MAX = 1_000;

export class TransactionMonitor implements Monitor<TxnRecords> {
  readonly name: string = "transactions";
  readonly violations: Violation[] = [];
  readonly listens: Listeners<TxnRecords & HostRecords> = {
    "txn.coordinator": (record) => this.#coordinator(record),
    "txn.served": (record) => this.#served(record),
    "txn.applied": (record) => this.#applied(record),
  };
  /** Counts how often each case of the protocol occurred, such as a refresh or a one-phase commit. */
  readonly paths: Map<string, number> = new Map();
  readonly #check: RuleCheck = (condition, property, message) => {
    if (!condition) this.violations.push({ property, message: message() });
  };
  readonly #transactions = new Map<string, TransactionState>();
  readonly #commands = new AppliedCommands();
  readonly #versions = new VersionRules(this.#check);
  readonly #rows: RowRules;
  readonly #offsetUsMax: number;
  #newestSnapshot = 0;

  /**
   * `retentionUs` is how long the service keeps old versions, and `offsetUsMax` is the maximum offset between clocks.
   */
  constructor({ retentionUs, offsetUsMax }: { readonly retentionUs: number; readonly offsetUsMax: number }) {
    this.#offsetUsMax = offsetUsMax;
    this.#rows = new RowRules(this.#check, retentionUs);
  }

  judged(): number {
    return this.#transactions.size;
  }

  /**
   * Describes an intent, transaction record or old version that has not been cleaned up, or returns null. Call it when
   * no transaction is running.
   */
  leftover(): string | null {
    for (const [key, { txn }] of this.#rows.intents) return `the intent of ${txn} on ${quoted(key)} is not resolved`;
    for (const { id, record } of this.#transactions.values())
      if (record !== null) return `the ${record.status} record of ${id} is not removed`;
    const key = this.#rows.keyWithGarbage();
    return key === undefined ? null : `the old versions of ${quoted(key)} are not collected`;
  }

  #coordinator(record: CoordinatorRecord): void {
    const { txn } = record;
    if (record.kind === "begin")
      this.#transactions.set(txn, newTransaction(txn, record.isolation, record.priority, record.isLocking));
    const known = this.#known(txn);
    if (record.kind === "snapshot") this.#versions.snapshot(txn, record.limit);
    if (record.kind === "snapshot") this.#newestSnapshot = Math.max(this.#newestSnapshot, record.timestamp);
    if (record.kind === "snapshot" || record.kind === "advance") known.timestamp = record.timestamp;
    if (record.kind === "read") known.reads.push(record);
    if (record.kind === "commit") known.writes = record.writes;
    if (record.kind === "commit") known.snapshotBefore = this.#newestSnapshot;
    if (record.kind === "prepare") known.deadline = record.expires;
    if (record.kind === "prepare" || record.kind === "heartbeat")
      known.askedExpiry = Math.max(known.askedExpiry, record.expires);
    if (record.kind === "advance") this.#countPath(known.writes === null ? "uncertainty" : "refresh");
    if (record.kind === "outcome") this.#outcome(known, record.outcome, record.timestamp);
  }

  #outcome(known: TransactionState, outcome: string, timestamp: number): void {
    known.outcome = outcome;
    const isReadOnly = known.writes?.length === 0;
    const truth = isReadOnly && (outcome === "committed" || !known.isLocking) ? timestamp : known.committedAt;
    const isTrue = outcome === "ambiguous" || truth === (outcome === "committed" ? timestamp : null);
    this.#check(isTrue, "true-outcome", () => {
      const what = known.committedAt === null ? "has not committed" : `committed at ${known.committedAt}`;
      return `${known.id} was reported as ${outcome}, but it ${what}.`;
    });
    if (outcome === "committed" && known.isolation !== "read-committed") this.#versions.advance(known, known.timestamp);
    if (outcome === "ambiguous") this.#countPath("ambiguous");
  }

  #served(record: ServedRecord): void {
    const known = this.#known(record.txn);
    if (record.kind === "read") this.#versions.read(record);
    if (record.kind === "refresh") this.#versions.refresh(record.txn, record.span, record.from, record.timestamp);
    if (record.kind === "blocked") known.blockers.add(record.by);
    if (record.kind === "missing") checkMissing(this.#check, known, record.at);
    if (record.kind === "missing" && known.committedAt === null) this.#countPath("missing");
  }

  #applied({ range, index, at, steps }: AppliedRecord): void {
    if (!this.#commands.isNew(range, index)) return;
    for (const step of steps) {
      if (step.kind === "collected") this.#rows.collect(step, at);
      else this.#step(this.#known(step.txn), step, at);
      this.#countPath(step.kind === "record" ? step.cause : step.kind);
    }
  }

  #step(known: TransactionState, step: Exclude<TxnStep, { kind: "collected" }>, at: number): void {
    if (step.kind === "intents") this.#rows.writeIntents(known.id, step.timestamp, step.writes);
    if (step.kind === "intents" && known.committedAt !== null) this.#countPath("late-intent");
    if (step.kind === "resolved") this.#rows.resolve(known, step.key, step.timestamp);
    if (step.kind === "removed") checkRemoval(this.#check, known, at);
    if (step.kind === "one-phase") {
      this.#commit(known, step.timestamp);
      this.#rows.commitInOnePhase(known, step.timestamp, step.writes);
    }
    if (step.kind !== "record") return;
    checkRecord(this.#check, known, step, this.#transactions.get(step.by), at);
    if (step.status !== "committed") return;
    this.#commit(known, step.timestamp);
    this.#rows.commitRecord(known, step.timestamp);
    if (at >= known.deadline) this.#countPath("kept-alive");
  }

  #commit(known: TransactionState, timestamp: number): void {
    const { id, committedAt, outcome } = known;
    this.#check(
      committedAt === null,
      "atomicity",
      () => `${id} committed at ${committedAt} and again at ${timestamp}.`,
    );
    this.#check(known.writes !== null && outcome !== "aborted", "true-outcome", () => {
      return `${id} committed, though it was reported as aborted or was not asked to commit.`;
    });
    const behindUs = known.snapshotBefore - timestamp;
    this.#check(!known.isLocking || behindUs <= this.#offsetUsMax + COUNTED_US_MAX, "no-commit-in-the-past", () => {
      return `${id} committed at ${timestamp}, ${behindUs} µs below a snapshot that was taken before its commit began.`;
    });
    known.committedAt = timestamp;
    this.#versions.commit(known, timestamp);
  }

  #known(txn: string): TransactionState {
    const known = this.#transactions.get(txn);
    this.#check(known !== undefined, "atomicity", () => `${txn} took a step, but no coordinator has begun it.`);
    return known ?? newTransaction(txn, "read-committed", 0);
  }

  #countPath(path: string): void {
    this.paths.set(path, (this.paths.get(path) ?? 0) + 1);
  }
}

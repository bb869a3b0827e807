/**
 * Checks that every lost lock has a cause: its session expired, its range's lease moved to another node, or a
 * transaction wrote the key without a lock.
 */
import type { Moment } from "../monitor.ts";
import type { RangeStepRecord, RangeLeasePeriodRecord } from "../ranges/record.ts";
import { type RuleCheck, holds, quoted } from "./transaction-state.ts";
import type { Lock } from "./lock-exclusion.ts";
import type { LockTableRecord, SpanRecord, WriteRecord } from "./record.ts";

/**
 * An event of a range's lease. With `boot`, that boot of `node` began to serve the range. Without, a replicated step
 * left the lease with `node`, or with no node if that is empty.
 */
type LeaseEvent = SpanRecord & { readonly node: string; readonly boot?: number; readonly isAcquired?: boolean };
/** The node and boot that first granted a lock, and the number of lease events before the grant. */
type Origin = { readonly node: string; readonly boot: number; readonly events: number; isDropped: boolean };

const RULE = "lost-lock-has-cause";
/** The maximum factor by which a host's monotonic clock can run faster than true time. */
const CLOCK_RATE_MAX = 2;

export class LossRules {
  readonly #check: RuleCheck;
  readonly #prefix: string;
  readonly #events: LeaseEvent[] = [];
  readonly #steps = new Set<string>();
  /** Where each lock was first granted, keyed by its session and its number. */
  readonly #origins = new Map<string, Origin>();
  /** The earliest true time at which a node may expire a session, keyed by node and session. */
  readonly #expiries = new Map<string, number>();
  readonly #livesUs = new Map<string, number>();
  /** For each transaction, the keys that it writes without holding a sufficient lock. */
  readonly #unlocked = new Map<string, string[]>();

  constructor(check: RuleCheck, prefix: string) {
    this.#check = check;
    this.#prefix = prefix;
  }

  tenure({ host, start, end }: RangeLeasePeriodRecord, boot: number): void {
    this.#events.push({ start, end, node: host, boot });
  }

  step({ kind, descriptor, lease, index }: RangeStepRecord): void {
    const { id, start, end, members } = descriptor;
    if (!["acquire", "release", "merge"].includes(kind) || this.#steps.has(`${id} ${index}`)) return;
    this.#steps.add(`${id} ${index}`);
    const node = members.find((member) => member.id === lease.member)?.node ?? "";
    this.#events.push({ start, end, node, isAcquired: kind === "acquire" });
  }

  requestCommit(txn: string, writes: readonly WriteRecord[], held: readonly Lock[]): void {
    const isLocked = ({ key, value }: WriteRecord): boolean => {
      const modes = value === null ? ["update"] : ["no-key-update", "update"];
      return held.some((lock) => lock.txn === txn && lock.key === key && modes.includes(lock.mode));
    };
    const keys = writes.filter((write) => !isLocked(write)).map(({ key }) => key);
    this.#unlocked.set(txn, keys);
  }

  table(record: Exclude<LockTableRecord, { kind: "table" }>, { host, incarnation, timeUs }: Moment): void {
    const { session } = record;
    if (record.kind === "heard") {
      this.#livesUs.set(session, record.lifeUs);
      this.#expiries.set(`${host} ${session}`, timeUs + record.lifeUs / CLOCK_RATE_MAX);
      return;
    }
    const name = `${session} ${record.number}`;
    const origin = this.#origins.get(name) ?? {
      node: host,
      boot: incarnation,
      events: this.#events.length,
      isDropped: false,
    };
    this.#origins.set(name, origin);
    if (record.kind !== "lost") return;
    origin.isDropped = true;
    const { key } = record;
    const isJustified =
      record.cause === "written"
        ? this.#unlocked.get(record.by)?.includes(key) === true
        : record.cause === "expired"
          ? timeUs >= this.#expiries.get(`${host} ${session}`)!
          : this.#wasAway(key, host);
    this.#check(isJustified, RULE, () => {
      return `${host} dropped the lock of ${session} on ${quoted(key)} (${record.cause}) without that cause.`;
    });
  }

  /**
   * Checks that a loss that a session reports has a cause: a node dropped the lock, or the key moved to another node or
   * boot. A null `key` means any of its locks.
   */
  reported(session: string, held: readonly Lock[], key: string | null): void {
    const isLost = (lock: Lock): boolean => {
      const origin = this.#origins.get(`${session} ${lock.number}`);
      if (origin === undefined || (key !== null && key !== lock.key)) return false;
      const isElsewhere = ({ node, boot }: LeaseEvent): boolean =>
        boot !== undefined && (node !== origin.node || boot !== origin.boot);
      return origin.isDropped || this.#eventsOn(lock.key, origin.events).some(isElsewhere);
    };
    this.#check(held.some(isLost), RULE, () => {
      return `${session} reported a lost lock, but no node has dropped one, and its keys have stayed on their nodes.`;
    });
  }

  /**
   * Checks that a session that gives up a lock because no leaseholder confirms it has held it (`heldUs`) long enough
   * for it to have expired.
   */
  unconfirmed(session: string, key: string, heldUs: number): void {
    this.#check(heldUs >= (this.#livesUs.get(session) ?? 0) / CLOCK_RATE_MAX, RULE, () => {
      return `${session} gave up its lock on ${quoted(key)} after ${heldUs} µs, before any node could have dropped it.`;
    });
  }

  /**
   * True if, between this host's last two periods of serving the key, there was a lease that it did not serve under, so
   * that it may have missed changes.
   */
  #wasAway(key: string, host: string): boolean {
    const events = this.#eventsOn(key, 0).slice(0, -1);
    const between = events.slice(events.findLastIndex(({ node, boot }) => node === host && boot !== undefined) + 1);
    return between.some(({ node }) => node !== host) || between.filter(({ isAcquired }) => isAcquired).length > 1;
  }

  #eventsOn(key: string, first: number): LeaseEvent[] {
    return this.#events.slice(first).filter((event) => holds(event, this.#prefix + key));
  }
}

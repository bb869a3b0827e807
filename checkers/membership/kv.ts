/**
 * Checks membership's replicated map: the nodes' durable values against their acknowledgements, and against each other.
 *
 * - A node's version of a key never regresses, even across boots, as long as it keeps its disk.
 * - A key's vector clock determines its value, on every node.
 * - An acknowledged operation is durable at the node that acknowledged it. So it survives as long as one node that has
 *   stored it keeps its disk.
 * - A conditional operation applies to exactly the version that the caller read.
 * - No two operations are acknowledged with the same clock.
 * - If a node believes that a peer has a version, and so will not send it again, then the peer has it.
 * - After healing, all running nodes converge to the same values, which include every operation that any of them has.
 */
import { bootNames } from "../boot-names.ts";
import type { Difference } from "../differences.ts";
import type { Listeners, Monitor } from "../monitor.ts";
import type { KvClock, KvKnown, KvReady, KvRecord, KvTaken, MembershipRecords } from "./record.ts";
import { VIOLATIONS_MAX, type ViewViolation } from "./views.ts";

/** A node acknowledged an operation as durable. `clock` is the key's clock after the operation. */
export type KvAck = {
  readonly host: string;
  readonly key: string;
  readonly clock: KvClock;
  /** For a conditional operation, the clock that the caller had read. */
  readonly expected?: KvClock;
  /** When the operation was invoked. A node that lost its disk after that may have lost the operation. */
  readonly invokedUs: number;
};

type Held = { readonly clock: KvClock; readonly hash: number };

/** The versions of keys that one boot of a node has reported. */
type Boot = {
  readonly incarnation: number;
  /** The version that the node has reported as durable, by key. */
  readonly held: Map<string, Held>;
  /** The clock of the version in the node's memory, by key. It is at least as new as the durable version. */
  readonly taken: Map<string, KvClock>;
};

export class KvMonitor implements Monitor<MembershipRecords> {
  readonly name = "membership-kv";
  readonly listens: Listeners<MembershipRecords> = {
    "membership.kv": (record, { timeUs }) => this.observe(timeUs, record),
    "membership.kv-ready": (record, { timeUs }) => this.ready(timeUs, record),
    "membership.kv-taken": (record) => this.taken(record),
    "membership.kv-unreadable": ({ key, error }, { timeUs, host }) =>
      this.#violate(timeUs, host, `${host} cannot read ${JSON.stringify(key)}: ${error}`),
    "membership.kv-known": (record, { timeUs }) => this.known(timeUs, record),
  };
  readonly violations: ViewViolation[] = [];
  readonly #boots: Map<string, Boot> = new Map();
  /** The versions that a node must find on its disk at its next boot, by host and then by key. */
  readonly #promised: Map<string, Map<string, KvClock>> = new Map();
  /**
   * For each node whose disk was wiped or damaged, the boot in which that happened. The node's writes do not count as
   * durable until a later boot has read and rewritten the remaining data.
   */
  readonly #damagedInBoot: Map<string, number> = new Map();
  readonly #forgivenUs: Map<string, number> = new Map();
  /**
   * The records that each node has written since its disk was wiped or damaged. A client may receive their
   * acknowledgements after the node has rebooted.
   */
  readonly #unpromised: Map<string, KvRecord[]> = new Map();
  /** The key and clock of every acknowledged operation, as text. */
  readonly #acknowledged: Set<string> = new Set();
  /** The first record seen with each vector clock, indexed by key and by the clock's total number of operations. */
  readonly #firsts: Map<string, Map<number, KvRecord[]>> = new Map();

  /**
   * Call when the host's disk was wiped or damaged in or after boot `incarnation`. It may then have lost durable
   * values.
   */
  forgive(timeUs: number, host: string, incarnation: number): void;
  forgive(host: string, incarnation: number, timeUs: number): void;
  forgive(...args: [number, string, number] | [string, number, number]): void {
    const hostFirst = typeof args[0] === "string" ? args : [args[1], args[2], args[0]];
    const [host, incarnation, timeUs] = hostFirst as [string, number, number];
    this.#promised.delete(host);
    this.#damagedInBoot.set(host, incarnation);
    this.#forgivenUs.set(host, timeUs);
    this.#unpromised.set(host, []);
  }

  observe(timeUs: number, record: KvRecord): void {
    const { host, incarnation, key, clock, hash } = record;
    const boot = this.#bootOf(host, incarnation);
    const before = boot.held.get(key)?.clock ?? this.#promised.get(host)?.get(key);
    if (before !== undefined && !covers(clock, before)) {
      const found = `${clockText(clock)} after ${clockText(before)}`;
      this.#violate(timeUs, host, `${host} reverted to an older version of key ${JSON.stringify(key)}: ${found}`);
    }
    boot.held.set(key, { clock, hash });
    this.taken(record);
    if (this.#damagedInBoot.has(host)) this.#unpromised.get(host)!.push(record);
    else this.#promisesOf(host).set(key, clock);
    const other = this.#firstLike(record);
    if (other.hash !== hash) {
      const name = `${JSON.stringify(key)} ${clockText(clock)}`;
      const [mine, theirs] = bootNames(record, other);
      this.#violate(
        timeUs,
        host,
        `${mine} and ${theirs} hold different values with the same vector clock for key ${name}`,
        [
          {
            about: key,
            actual: record.value?.(),
            expected: other.value?.(),
            sides: [`at ${mine}`, `at ${theirs}`],
          },
        ],
      );
    }
  }

  taken({ host, incarnation, key, clock }: KvTaken): void {
    const { taken } = this.#bootOf(host, incarnation);
    // Keep the newer clock: a version that becomes durable may be older than the version now in memory.
    if (covers(clock, taken.get(key) ?? {})) taken.set(key, clock);
  }

  known(timeUs: number, { host, peer, boot, entries }: KvKnown): void {
    const known = this.#boots.get(peer);
    if (known?.incarnation !== boot) return;
    for (const { key, clock } of entries) {
      const taken = known.taken.get(key);
      if (taken !== undefined && covers(taken, clock)) continue;
      const found = `${clockText(clock)}, but that peer has ${clockText(taken)}`;
      this.#violate(timeUs, host, `${host} believes that ${peer} has key ${JSON.stringify(key)} at ${found}`);
    }
  }

  /** Call when the node has booted and reported everything on its disk. Checks that no durable key is missing. */
  ready(timeUs: number, { host, incarnation }: KvReady): void {
    const boot = this.#bootOf(host, incarnation);
    for (const [key, clock] of this.#promised.get(host) ?? []) {
      if (boot.held.has(key)) continue;
      const what = `${host} booted without key ${JSON.stringify(key)}, which was durable at ${clockText(clock)}`;
      this.#violate(timeUs, host, what);
    }
    const damagedIn = this.#damagedInBoot.get(host);
    if (damagedIn !== undefined && damagedIn < incarnation) this.#damagedInBoot.delete(host);
    if (!this.#damagedInBoot.has(host)) {
      this.#promised.set(host, new Map([...boot.held].map(([key, { clock }]) => [key, clock])));
    }
  }

  /** Checks an acknowledged operation. Call when the client receives the response. */
  acknowledge(timeUs: number, ack: KvAck): void {
    const { host, key, clock, expected, invokedUs } = ack;
    const name = `${JSON.stringify(key)} ${clockText(clock)}`;
    if (this.#acknowledged.has(name))
      this.#violate(timeUs, host, `${host} returned the same version for two operations: ${name}`);
    this.#acknowledged.add(name);
    if (expected !== undefined && !isNext(expected, clock)) {
      const found = `${clockText(clock)} after ${clockText(expected)}`;
      this.#violate(
        timeUs,
        host,
        `${host} updated key ${JSON.stringify(key)} from a version other than the one that was read: ${found}`,
      );
    }
    if ((this.#forgivenUs.get(host) ?? -1) >= invokedUs) return;
    if (this.#holds(host, key, clock)) return;
    const message = `${host} acknowledged ${clockText(clock)} of key ${JSON.stringify(key)}, but it is not durable there`;
    this.#violate(timeUs, host, message);
  }

  /** Describes how the replicated maps of the given running nodes differ, or returns null if they are equal. */
  fault(running: readonly string[]): string | null {
    const [first, ...others] = running;
    if (first === undefined) return null;
    const reference = this.#heldBy(first);
    for (const host of others) {
      const held = this.#heldBy(host);
      for (const key of new Set([...reference.keys(), ...held.keys()])) {
        const a = reference.get(key);
        const b = held.get(key);
        if (a?.hash === b?.hash && a !== undefined) continue;
        return `${first} and ${host} differ in key ${JSON.stringify(key)}: ${clockText(a?.clock)} and ${clockText(b?.clock)}`;
      }
    }
    return null;
  }

  /** Returns the first record seen with the same key and clock as `record`, or `record` itself if it is the first. */
  #firstLike(record: KvRecord): KvRecord {
    const { key, clock } = record;
    let byCount = this.#firsts.get(key);
    if (byCount === undefined) this.#firsts.set(key, (byCount = new Map()));
    const records = byCount.get(countOf(clock)) ?? [];
    // If two clocks count the same number of operations, one covers the other only if they are equal.
    const first = records.find((other) => covers(other.clock, clock));
    if (first === undefined) byCount.set(countOf(clock), [...records, record]);
    return first ?? record;
  }

  #bootOf(host: string, incarnation: number): Boot {
    const known = this.#boots.get(host);
    if (known?.incarnation === incarnation) return known;
    const boot: Boot = { incarnation, held: new Map(), taken: new Map() };
    this.#boots.set(host, boot);
    return boot;
  }

  #heldBy(host: string): ReadonlyMap<string, Held> {
    return this.#boots.get(host)?.held ?? new Map();
  }

  #promisesOf(host: string): Map<string, KvClock> {
    let promised = this.#promised.get(host);
    if (promised === undefined) this.#promised.set(host, (promised = new Map()));
    return promised;
  }

  /**
   * True if the host has stored the key at `clock` or later. Earlier boots count too, because a response may arrive
   * after a crash.
   */
  #holds(host: string, key: string, clock: KvClock): boolean {
    const held = this.#boots.get(host)?.held.get(key)?.clock;
    const promised = this.#promised.get(host)?.get(key);
    if ([held, promised].some((each) => each !== undefined && covers(each, clock))) return true;
    return (this.#unpromised.get(host) ?? []).some((each) => each.key === key && covers(each.clock, clock));
  }

  #violate(timeUs: number, host: string, message: string, differences?: readonly Difference[]): void {
    if (this.violations.length < VIOLATIONS_MAX)
      this.violations.push({ host, timeUs, message, ...(differences && { differences }) });
  }
}

function covers(a: KvClock, b: KvClock): boolean {
  for (const actor in b) if ((a[actor] ?? 0) < b[actor]!) return false;
  return true;
}

/** True if the clock `after` is `before` plus exactly one operation. */
function isNext(before: KvClock, after: KvClock): boolean {
  return covers(after, before) && countOf(after) === countOf(before) + 1;
}

function countOf(clock: KvClock): number {
  let count = 0;
  for (const actor in clock) count += clock[actor]!;
  return count;
}

function clockText(clock: KvClock | undefined): string {
  if (clock === undefined) return "nothing";
  const entries = Object.entries(clock).sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${entries.map(([actor, count]) => `${actor}: ${count}`).join(", ")}}`;
}

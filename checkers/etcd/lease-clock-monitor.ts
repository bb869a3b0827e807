/**
 * A monitor that mirrors each leader's lease timers, using the grants and renewals that the leader handles. A lease
 * must expire when its time runs out, never earlier and not much later. Responses and checkpoints must report the
 * correct remaining time, and a deposed leader must not report it at all. The leader must also compare hashes at the
 * configured interval.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import { TIMED } from "./call.ts";
import type { EtcdCommandsMonitor } from "./commands-monitor.ts";
import { DRIFT, type EtcdLimits, type GroupView, type MemberView, slackUsOf } from "./group.ts";
import type { EtcdAnsweredRecord, EtcdAppliedRecord, EtcdRecords } from "./record.ts";
import { SECOND_US } from "./renewals.ts";
import { type Fields, listOf, numberOf, textOf } from "./requests.ts";

/** The interval of true time in which a lease expires on the leader's clock, allowing for drift. */
type Deadline = { readonly earliestUs: number; readonly latestUs: number };

type Primary = {
  readonly term: number;
  readonly promotedUs: number;
  readonly deadlines: Map<string, Deadline>;
  /** The time at which the leader last proposed a hash check. */
  hashedUs: number;
  /** The time at which each lease was last granted, renewed or checkpointed, by lease id. */
  readonly refreshedUs: Map<string, number>;
  /**
   * The number of lease checkpoints that the leader has proposed but not yet applied. `checkpointedUs` is the time by
   * which all its other checkpoints were applied or had timed out.
   */
  checkpoints: number;
  checkpointedUs: number;
  /**
   * The last time at which the CORRUPT alarm was seen to be active on the leader. No lease expires during that alarm.
   */
  corruptUs: number;
};

/** Maximum number of storage engine calls between the start of a command and its "etcd.applied" observation. */
const COMMAND_CALLS_MAX = 10;
const SWEEP_US = 50_000;

export class EtcdLeaseClockMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.lease-clock";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.promoted": ({ term }, moment) => this.#promoted(term, moment),
    "etcd.applied": (record, { timeUs }) => this.#applied(record, timeUs),
    "etcd.proposed": (record, moment) => this.#proposed(record, moment),
    "etcd.asked": ({ call, method }, { host, timeUs }) => {
      const name = `${host} ${call}`;
      if (TIMED.includes(method)) this.#open.set(name, { method, term: this.#newestTerm });
      else this.#open.delete(name);
      if (timeUs >= this.#sweptUs + SWEEP_US) this.finish(timeUs);
    },
    "etcd.answered": (record, moment) => this.#answered(record, moment),
  };
  readonly violations: Violation[] = [];
  readonly #store: EtcdCommandsMonitor;
  readonly #group: GroupView;
  readonly #limits: EtcdLimits;
  readonly #primaries: Map<MemberView, Primary> = new Map();
  /**
   * The pending keep-alive and time-to-live requests, by host and call. `term` is the newest term in which a leader had
   * started its lease timers when the request arrived.
   */
  readonly #open: Map<string, { readonly method: string; readonly term: number }> = new Map();
  /** The time at which a host last proposed the expiry of a lease, by host and lease id. */
  readonly #expiredUs: Map<string, number> = new Map();
  /** The time at which each host last proposed a lease checkpoint. */
  readonly #checkpointUs: Map<string, number> = new Map();
  #newestTerm = 0;
  #sweptUs = 0;
  #judged = 0;

  constructor(store: EtcdCommandsMonitor, group: GroupView, limits: EtcdLimits) {
    this.#store = store;
    this.#group = group;
    this.#limits = limits;
  }

  judged(): number {
    return this.#judged;
  }

  /**
   * Reports leaders that are overdue with a hash check, a lease checkpoint or an expiry. Also called during the run.
   */
  finish(timeUs: number): void {
    this.#sweptUs = timeUs;
    if (!this.#store.isSound || this.violations.length > 0) return;
    const { requestTimeoutUs, hashCheckEveryUs, checkpointEveryUs } = this.#limits;
    const isLate = (...sinceUs: number[]): boolean => timeUs > Math.max(...sinceUs) + slackUsOf(this.#limits);
    for (const member of this.#primaries.keys()) {
      const primary = this.#primaryAt(member);
      if (primary === undefined) continue;
      const { host, runningSinceUs } = member;
      const { alarms, leases } = this.#store.at(member.applied);
      if (isCorrupt(alarms)) primary.corruptUs = timeUs;
      if (hashCheckEveryUs > 0 && isLate(Math.max(primary.hashedUs, runningSinceUs) + hashCheckEveryUs * (1 + DRIFT)))
        this.#report(host, "has stopped comparing hashes");
      // The leader proposes no checkpoint while an earlier one may still be pending.
      const busyUs = primary.checkpoints > 0 ? this.#checkpointOverUs(host) : 0;
      const freeUs = Math.max(primary.checkpointedUs, busyUs);
      for (const [id, { earliestUs, latestUs }] of primary.deadlines) {
        const dueUs = (primary.refreshedUs.get(id) ?? primary.promotedUs) + checkpointEveryUs * (1 + DRIFT);
        if (checkpointEveryUs > 0 && leases.has(id) && timeUs < earliestUs && isLate(dueUs, freeUs, runningSinceUs))
          this.#report(host, `does not log how long lease ${id} has left`);
        const repeatUs = (this.#expiredUs.get(`${host} ${id}`) ?? -Infinity) + requestTimeoutUs * (1 + DRIFT);
        if (!leases.has(id)) primary.deadlines.delete(id);
        else if (isLate(latestUs, repeatUs, runningSinceUs, primary.corruptUs))
          this.#report(host, `does not revoke lease ${id}, which expired ${(timeUs - latestUs) / 1000} ms ago`);
      }
    }
  }

  /** Returns the time by which every checkpoint that the host has proposed so far has timed out. */
  #checkpointOverUs(host: string): number {
    return (this.#checkpointUs.get(host) ?? -Infinity) + this.#limits.requestTimeoutUs * (1 + DRIFT);
  }

  /**
   * Returns the member's lease timers, or undefined unless it is still the leader of the term in which it started them.
   */
  #primaryAt(member: MemberView | undefined): Primary | undefined {
    if (member === undefined || !this.#group.has(member) || member.state.role !== "leader") return undefined;
    const primary = this.#primaries.get(member);
    return primary?.term === member.state.term ? primary : undefined;
  }

  #promoted(term: number, { host, timeUs }: Moment): void {
    const member = this.#group.at(host);
    if (member === undefined) return;
    if (this.#primaryAt(member) !== undefined) this.#report(host, `restarts the time of leases again in term ${term}`);
    this.#newestTerm = Math.max(this.#newestTerm, term);
    const deadlines = new Map<string, Deadline>();
    for (const [id, { ttl, remaining }] of this.#store.at(member.applied).leases)
      deadlines.set(id, deadlineOf(timeUs, (remaining || ttl) * SECOND_US + this.#limits.leaseExtraUs));
    const checkpointing = { refreshedUs: new Map(), checkpoints: 0, checkpointedUs: this.#checkpointOverUs(host) };
    this.#primaries.set(member, {
      term,
      promotedUs: timeUs,
      deadlines,
      hashedUs: timeUs,
      corruptUs: 0,
      ...checkpointing,
    });
  }

  #applied({ host, index, kind, request }: EtcdAppliedRecord, timeUs: number): void {
    const member = this.#group.at(host);
    const primary = this.#primaryAt(member);
    if (member === undefined || primary === undefined || !this.#store.isSound) return;
    const before = this.#store.at(index - 1);
    if (isCorrupt(before.alarms)) primary.corruptUs = timeUs;
    const id = textOf((request as Fields)["ID"]);
    const lease = this.#store.at(index).leases.get(id);
    if (kind === "lease_checkpoint")
      Object.assign(primary, {
        checkpoints: primary.checkpoints - 1,
        checkpointedUs: Math.max(primary.checkpointedUs, timeUs),
      });
    if (kind === "lease_revoke" && lease === undefined) primary.deadlines.delete(id);
    if (kind !== "lease_grant" || lease === undefined || before.leases.has(id)) return;
    // The lease's timer started before the engine calls of the grant. Since then, the member may have been paused or
    // have become the leader.
    const engineUs = COMMAND_CALLS_MAX * this.#limits.engineUsMax;
    const grantedUs = (timeUs - engineUs > member.runningSinceUs ? timeUs : member.pausedUs) - engineUs;
    const extraUs = grantedUs <= primary.promotedUs ? this.#limits.leaseExtraUs : 0;
    primary.refreshedUs.set(id, timeUs);
    const { earliestUs } = deadlineOf(grantedUs, lease.ttl * SECOND_US);
    primary.deadlines.set(id, { earliestUs, latestUs: deadlineOf(timeUs, lease.ttl * SECOND_US + extraUs).latestUs });
  }

  #proposed({ kind, request, isExpiry }: EtcdRecords["etcd.proposed"], { host, timeUs }: Moment): void {
    const member = this.#group.at(host);
    const primary = this.#primaryAt(member);
    if (member === undefined || !this.#store.isSound) return;
    const { ID, checkpoints } = request as Fields;
    if (kind === "hash_check" && this.#limits.hashCheckEveryUs === 0) this.#report(host, "compares hashes unasked");
    if (kind === "hash_check" && primary !== undefined) primary.hashedUs = timeUs;
    if (kind === "lease_checkpoint") this.#checkpointUs.set(host, timeUs);
    if (kind === "lease_checkpoint" && primary !== undefined) primary.checkpoints += 1;
    if (isExpiry) {
      this.#judged += 1;
      this.#expiredUs.set(`${host} ${ID}`, timeUs);
      const earlyUs = (primary?.deadlines.get(textOf(ID))?.earliestUs ?? 0) - timeUs;
      if (primary === undefined) this.#report(host, `revokes lease ${ID} by the clock of an earlier term`);
      else if (earlyUs > 0) this.#report(host, `revokes lease ${ID} at least ${earlyUs / 1000} ms before it expires`);
    }
    for (const { ID, remaining_TTL } of listOf(checkpoints)) {
      if (remaining_TTL === 0) continue;
      primary?.refreshedUs.set(textOf(ID), timeUs);
      const deadline = primary?.deadlines.get(textOf(ID));
      const ttl = this.#store.at(member.applied).leases.get(textOf(ID))?.ttl ?? Infinity;
      const rounded = (seconds: number): number => Math.max(1, Math.min(ttl, Math.ceil(seconds)));
      const isRight = primary !== undefined && states(numberOf(remaining_TTL), deadline, timeUs, rounded);
      if (!isRight || this.#limits.checkpointEveryUs === 0)
        this.#report(host, `logs that lease ${ID} has ${remaining_TTL} s left, without cause`);
    }
  }

  #answered(record: EtcdAnsweredRecord, { host, timeUs }: Moment): void {
    const call = this.#open.get(`${host} ${record.call}`);
    const member = this.#group.at(host);
    this.#open.delete(`${host} ${record.call}`);
    if (call === undefined || member === undefined || !("response" in record) || !this.#store.isSound) return;
    // If this member only relayed the leader's response, that response is checked at the leader.
    if (record.isRelayed) return;
    this.#judged += 1;
    const { ID, TTL, grantedTTL } = record.response as { ID: string; TTL: number; grantedTTL?: number };
    const term = this.#primaries.get(member)?.term ?? 0;
    if (term < Math.max(1, call.term))
      this.#report(host, `answers ${call.method} by its clock of term ${term}, though term ${call.term} had a leader`);
    const deadlines = this.#primaryAt(member)?.deadlines;
    const deadline = deadlines?.get(ID);
    if (deadlines === undefined || deadline === undefined) return;
    // A slow engine may be in the middle of revoking the lease.
    const mayBeGone = this.#limits.engineUsMax > 0 && member.applied < member.state.commit;
    if (call.method === "lease/timetolive") {
      if (grantedTTL !== 0 && !states(TTL, deadline, timeUs, Math.floor))
        this.#report(host, `says that lease ${ID} has ${TTL} s left, which is wrong`);
    } else if (TTL === 0) {
      if (timeUs < deadline.earliestUs && !mayBeGone)
        this.#report(host, `refuses to renew lease ${ID}, which is alive`);
    } else if (timeUs > deadline.latestUs) this.#report(host, `renews lease ${ID}, which has expired`);
    else {
      deadlines.set(ID, deadlineOf(timeUs, TTL * SECOND_US));
      this.#primaries.get(member)?.refreshedUs.set(ID, timeUs);
    }
  }

  #report(host: string, what: string): void {
    this.violations.push({ message: `${host} ${what}.`, host });
  }
}

function deadlineOf(timeUs: number, lastsUs: number): Deadline {
  return { earliestUs: timeUs + lastsUs * (1 - DRIFT), latestUs: timeUs + lastsUs * (1 + DRIFT) };
}

/**
 * True if `seconds` is a possible value of the time left until the deadline, after `round`. Any value is accepted if
 * the deadline is unknown.
 */
function states(
  seconds: number,
  deadline: Deadline | undefined,
  timeUs: number,
  round: (seconds: number) => number,
): boolean {
  if (deadline === undefined) return true;
  const leftAt = (endUs: number, sign: number): number =>
    round((endUs - timeUs + sign * DRIFT * Math.abs(endUs - timeUs)) / SECOND_US);
  return seconds >= leftAt(deadline.earliestUs, -1) && seconds <= leftAt(deadline.latestUs, 1);
}

export function isCorrupt(alarms: readonly Fields[]): boolean {
  return alarms.some(({ alarm }) => alarm === "CORRUPT");
}

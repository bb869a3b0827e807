/**
 * A monitor that checks every request that reaches an etcd member. A response must be consistent with the log, a
 * refusal must have a cause, and a running member must respond in time, even during faults.
 */
import type { Moment, Monitor, Violation } from "../monitor.ts";
import { CONFIRMED, ENVELOPE_BYTES, type Exchange, isCommand, isOfGroup, keepsQuota, LOCAL, TIMED } from "./call.ts";
import { CLUSTER_RULES } from "./cluster-rules.ts";
import type { EtcdCommandsMonitor } from "./commands-monitor.ts";
import { DRIFT, type EtcdLimits, type GroupView, type MemberView, slackUsOf } from "./group.ts";
import type { EtcdAnsweredRecord, EtcdAskedRecord, EtcdRecords } from "./record.ts";
import { type Refusal, refusalIn, TRANSIENT, validationErrorsOf } from "./refusals.ts";
import { type Fields, fieldsIn, isEqual, type KeyValue, numberOf, plain } from "./requests.ts";
import { followsEntry, holderOf, STORE_RULES, waiterKeyOf } from "./store-rules.ts";

type Call = Omit<EtcdAskedRecord, "request"> & {
  readonly request: Fields;
  readonly member: MemberView;
  readonly askedUs: number;
  /** The oldest log index whose state the member may use to execute the request. */
  readonly index: number;
  /** The member's applied index when the request arrived. */
  readonly applied: number;
  /** The time from which the member has `withinUs` to respond. Infinity means that no response is due. */
  dueFromUs: number;
  readonly withinUs: number;
  /** True if the member proposed or forwarded a command when the request arrived. */
  isProposed?: true;
  /**
   * The time at which the member restored a snapshot that may contain this command. Set only if the member had applied
   * no log entry between proposing the command and restoring the snapshot.
   */
  overtakenUs?: number;
  /** For a streaming call, the revision in its latest response. */
  revision?: number;
};

const RULES = { ...STORE_RULES, ...CLUSTER_RULES };
const STREAMING: readonly string[] = ["maintenance/snapshot", "election/observe"];
const WAITING: readonly string[] = ["lock/lock", "election/campaign"];
const SWEEP_US = 50_000;
/** The longest pause between a member's attempts while there is no leader. */
const RETRY_US = 50_000;
/** The time after which a member gives up connecting to the leader. */
const CONNECT_US = 2_000_000;

export class EtcdAnswersMonitor implements Monitor<EtcdRecords> {
  readonly name: string = "etcd.answers";
  readonly listens: Monitor<EtcdRecords>["listens"] = {
    "etcd.asked": (record, moment) => this.#asked(record, moment),
    "etcd.answered": (record, moment) => this.#answered(record, moment),
    "etcd.applied": (_, { timeUs }) => this.#applied(timeUs),
    "etcd.proposed": (_, moment) => this.#proposed(moment),
    "etcd.forwarded": (_, moment) => this.#proposed(moment),
    "etcd.image": ({ isRestored }, { host, timeUs }) => {
      for (const call of isRestored ? this.#open.values() : [])
        if (call.member.host === host && call.isProposed && call.member.state.applied === call.applied)
          call.overtakenUs ??= timeUs;
    },
    "etcd.connection": ({ connection, change }, { host }) => {
      if (change !== "closed") return;
      for (const [name, call] of this.#open)
        if (call.member.host === host && call.connection === connection && STREAMING.includes(call.method))
          this.#open.delete(name);
    },
  };
  readonly violations: Violation[] = [];
  readonly #store: EtcdCommandsMonitor;
  readonly #group: GroupView;
  readonly #limits: EtcdLimits;
  readonly #open: Map<string, Call> = new Map();
  /** Every key with which a lock request or an election campaign has queued so far. */
  readonly #waiterKeys: Set<string> = new Set();
  /** The time at which each member last received a request to change the membership or transfer leadership. */
  readonly #reconfiguredUs: Map<MemberView, number> = new Map();
  /** Maps each hash that `hashkv` returned to the revision and the compacted revision that it was computed for. */
  readonly #hashes: Map<number, string> = new Map();
  /**
   * Responses that did not match the log, to be checked again after the next entry. A slow storage engine can expose
   * part of an entry's effect before the monitor observes that entry.
   */
  #rechecks: { readonly index: number; readonly check: () => void }[] = [];
  #latest: Call | undefined;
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

  finish(timeUs: number): void {
    this.#sweep(timeUs);
  }

  #asked(record: EtcdAskedRecord, { host, timeUs }: Moment): void {
    const member = this.#group.at(host);
    if (member === undefined) return;
    const { method } = record;
    const request = fieldsIn(plain(record.request));
    const isRead = CONFIRMED.includes(method) || (method === "kv/txn" && !isCommand(method, request));
    const isCurrent = !LOCAL.includes(method) && !(isRead && /"serializable"/.test(JSON.stringify(request)));
    const index = isCurrent ? this.#store.last.index : member.applied;
    const withinUs = this.#timeoutOf(method, request, isRead);
    const dueFromUs = WAITING.includes(method) ? Infinity : timeUs;
    this.#latest = {
      ...record,
      request,
      member,
      askedUs: timeUs,
      applied: member.applied,
      index,
      dueFromUs,
      withinUs,
    };
    this.#open.set(`${host} ${record.call}`, this.#latest);
    if (WAITING.includes(method)) this.#waiterKeys.add(waiterKeyOf(request));
    if (isOfGroup(method)) this.#reconfiguredUs.set(member, timeUs);
    if (timeUs >= this.#sweptUs + SWEEP_US) this.#sweep(timeUs);
  }

  #proposed({ host, timeUs }: Moment): void {
    if (this.#latest?.member.host === host && this.#latest.askedUs === timeUs) this.#latest.isProposed = true;
  }

  /**
   * Returns the time that a member may take to respond. If an election interrupts a request, the member retries it, so
   * the last attempt may begin up to a request timeout after the request arrived.
   */
  #timeoutOf(method: string, request: Fields, isRead: boolean): number {
    const { requestTimeoutUs, confirmTimeoutUs } = this.#limits;
    const repeatUs = requestTimeoutUs + RETRY_US;
    // Allow twice the timeout, because a member notices an overdue read confirmation only at its next Raft timer.
    const confirmUs = repeatUs + 2 * confirmTimeoutUs;
    if (LOCAL.includes(method)) return 0;
    if (isRead) return confirmUs;
    if (method === "lease/timetolive") return repeatUs + CONNECT_US + confirmUs;
    // Once a lock or campaign is first in the queue, allow two read confirmations: one already in progress, and a new
    // one.
    if (WAITING.includes(method))
      return this.#waiterKeys.has(waiterKeyOf(request)) || !("lease" in request) ? Infinity : 2 * confirmUs;
    return isCommand(method, request) ? confirmUs + repeatUs + requestTimeoutUs : Infinity;
  }

  #applied(timeUs: number): void {
    const rechecks = this.#rechecks;
    if (rechecks.length > 0) {
      const { index } = this.#store.last;
      this.#rechecks = rechecks.filter((recheck) => recheck.index === index);
      for (const recheck of rechecks) if (recheck.index < index && this.#store.isSound) recheck.check();
    }
    if (timeUs >= this.#sweptUs + SWEEP_US) this.#sweep(timeUs);
  }

  #sweep(timeUs: number): void {
    this.#sweptUs = timeUs;
    if (!this.#store.isSound) return;
    for (const [name, call] of this.#open) {
      const { member, request, method, withinUs } = call;
      if (WAITING.includes(method) && call.dueFromUs === Infinity) {
        const holder = holderOf(request, this.#store.at(member.applied));
        const isTurn =
          holder?.key === waiterKeyOf(request) && holder.create_revision > this.#store.at(call.index).revision;
        if (isTurn) call.dueFromUs = timeUs;
      }
      const waitedUs = timeUs - Math.max(call.dueFromUs, member.runningSinceUs);
      const isLate = waitedUs > withinUs * (1 + DRIFT) + slackUsOf(this.#limits);
      if (isLate || !this.#group.has(member)) this.#open.delete(name);
      if (isLate && this.#group.has(member)) this.#report(call, `has had no response for ${waitedUs / 1000} ms`);
    }
  }

  #answered(record: EtcdAnsweredRecord, { host, timeUs }: Moment): void {
    const name = `${host} ${record.call}`;
    const call = this.#open.get(name);
    if (call === undefined || !this.#group.has(call.member) || !this.#store.isSound) return;
    call.dueFromUs = Infinity;
    if ("error" in record || !STREAMING.includes(call.method)) this.#open.delete(name);
    this.#judged += 1;
    const refused = "error" in record ? refusalIn(record.error) : null;
    const response = "response" in record ? fieldsIn(plain(record.response)) : {};
    const outcome = (): string =>
      refused === null ? `was answered with ${shown(response)}` : `was refused (${refused ?? "unknown"})`;
    const isRight = refused !== undefined && this.#isRightNow(call, response, refused, record.isRelayed, timeUs);
    if (!isRight) this.#report(call, `${outcome()}, which the member's state does not justify`);
    // If this member only relayed the leader's reply, that reply is checked against the log at the leader.
    if (!isRight || record.isRelayed || (refused !== null && TRANSIENT.includes(refused))) return;
    const member = { state: call.member.state };
    const fits = (): boolean => this.#fitsLog(call, { response, refused, member });
    const check = (): void => {
      if (!fits()) this.#report(call, `${outcome()}, which the log does not justify`);
    };
    if (this.#limits.engineUsMax === 0) check();
    else if (!fits()) this.#rechecks.push({ index: this.#store.last.index, check });
    if (refused === null) this.#followSeries(call, response);
  }

  /**
   * Checks the parts of a response or refusal that depend on the request and the member's Raft state, not on the log.
   */
  #isRightNow(call: Call, response: Fields, refused: Refusal | null, isRelayed: boolean, timeUs: number): boolean {
    const { method, request, bytes, member } = call;
    const { clusterId, operationsMax, requestBytesMax } = this.#limits;
    const { node, term, role } = member.state;
    const flaws = validationErrorsOf(method, request, operationsMax);
    if (flaws.length > 0) return refused !== null && flaws.includes(refused);
    const isEntry = isCommand(method, request) && method !== "maintenance/alarm";
    if (refused === "request-too-large") return isEntry && bytes + ENVELOPE_BYTES > requestBytesMax;
    if (isEntry && bytes - ENVELOPE_BYTES > requestBytesMax) return false;
    const needsLeader = TIMED.includes(method) || isOfGroup(method);
    if (isRelayed && !needsLeader) return false;
    if (refused !== null) return isRelayed || !TRANSIENT.includes(refused) || this.#hasCause(call, refused, timeUs);
    if (needsLeader && !isRelayed && role !== "leader" && member.roleChangedUs < call.askedUs) return false;
    const { cluster_id = "0", member_id, raft_term } = fieldsIn(response["header"]);
    return cluster_id === clusterId && member_id === String(node) && numberOf(raft_term) === term;
  }

  /** True if the member's role, its load or the elapsed time justifies a transient refusal, such as a timeout. */
  #hasCause(call: Call, refused: Refusal, timeUs: number): boolean {
    const { method, request, member, askedUs } = call;
    const { requestTimeoutUs, confirmTimeoutUs, isThrottled } = this.#limits;
    if (LOCAL.includes(method)) return false;
    const isEntry = isCommand(method, request);
    const isRead = CONFIRMED.includes(method) || (method === "kv/txn" && !isEntry);
    // During an election a member waits for a leader, so it must not refuse a read or a command for lack of one.
    if ((isRead && refused !== "timeout") || (isEntry && /leader/.test(refused))) return false;
    if (member.runningSinceUs >= askedUs) return true;
    if (isEntry && this.#isOvertaken(call, timeUs)) return false;
    if (member.roleChangedUs >= askedUs) return true;
    const isLeader = member.state.role === "leader";
    const hasWaited = (us: number): boolean => timeUs - askedUs >= us * (1 - DRIFT);
    const sinceChangeUs = askedUs - (this.#reconfiguredUs.get(member) ?? -Infinity);
    const isChanging = sinceChangeUs <= askedUs - member.roleChangedUs;
    switch (refused) {
      case "not-the-leader":
        return !isLeader || isOfGroup(method);
      case "leader-changed":
        return !isLeader || isOfGroup(method) || hasWaited(confirmTimeoutUs);
      case "too-many-requests":
        return isThrottled || isChanging;
      default:
        if (WAITING.includes(method) || member.imageUs >= askedUs) return true;
        return hasWaited(requestTimeoutUs) && (member.appliedUs === timeUs || !this.#wasApplied(call));
    }
  }

  /**
   * True if the member restored a snapshot while the command was pending, and then took more than a tick to refuse it.
   * The snapshot may include the command, so the member must report at once that the outcome is unknown.
   */
  #isOvertaken({ overtakenUs = Infinity, applied, bytes }: Call, timeUs: number): boolean {
    const { size } = this.#store.at(applied);
    const wasProposed =
      this.#limits.engineUsMax === 0 && (size ?? Infinity) + bytes + ENVELOPE_BYTES <= this.#limits.quotaBytes;
    return wasProposed && overtakenUs + this.#limits.tickUs < timeUs;
  }

  /**
   * True if the member applied this put while the request was pending. Always false with sessions, because the client
   * may then have sent the same put to other members too.
   */
  #wasApplied({ method, request, member, index }: Call): boolean {
    if (method !== "kv/put" || !("value" in request) || this.#limits.hasSessions) return false;
    const applied = this.#store.since(index).filter((state) => state.index > index && state.index <= member.applied);
    return applied.some(({ entry }) => isEqual(entry?.request, request));
  }

  #fitsLog(call: Call, outcome: Pick<Exchange, "response" | "refused" | "member">): boolean {
    const { method, request, index } = call;
    const { response, refused } = outcome;
    if (refused === "request-too-large") return true;
    if (refused !== null && validationErrorsOf(method, request, this.#limits.operationsMax).length > 0) return true;
    const store = this.#store;
    const states = store.since(index);
    const exchange = { method, request, ...outcome, states, log: store.log, group: this.#group, limits: this.#limits };
    if (isCommand(method, request))
      return followsEntry(exchange) && keepsQuota(call, refused, store.since(call.applied), this.#limits.quotaBytes);
    const revision = numberOf(fieldsIn(response["header"])["revision"]);
    // Accept any old revision for a leadership transfer: the member polls for its end, and may be restoring a snapshot
    // when it responds.
    const oldest = method === "maintenance/transfer-leadership" ? 1 : store.at(index).revision;
    if (refused === null && (revision < oldest || revision > store.last.revision)) return false;
    return RULES[method]?.(exchange) ?? refused === null;
  }

  /**
   * Checks rules that span several responses: different revisions have different hashes, and an election's observer
   * receives each new leader and proclamation exactly once.
   */
  #followSeries(call: Call, response: Fields): void {
    const revision = numberOf(fieldsIn(response["header"])["revision"]);
    if (call.method === "maintenance/hashkv") {
      const meant = numberOf(call.request["revision"]) || revision;
      const hash = numberOf(response["hash"]);
      const place = `${meant} ${response["compact_revision"]}`;
      const [first, compacted] = (this.#hashes.get(hash) ?? place).split(" ");
      this.#hashes.set(hash, place);
      if (compacted === String(response["compact_revision"]) && first !== String(meant))
        this.#report(call, `was answered with the same hash for revisions ${first} and ${meant}`);
    }
    if (call.method !== "election/observe" || revision > this.#store.last.revision) return;
    const holderAt = (at: number): KeyValue | undefined => holderOf(call.request, { view: this.#store.log.viewAt(at) });
    const before = call.revision;
    call.revision = revision;
    if (before === undefined) return;
    const told = holderAt(before)?.mod_revision;
    for (let at = Math.max(before + 1, this.#store.last.compacted); at < revision; at++)
      if ((holderAt(at)?.mod_revision ?? told) !== told) {
        this.#report(call, `skipped the leader at revision ${at}`);
        return;
      }
    if (holderAt(revision)?.mod_revision === told) this.#report(call, "reported the same leader twice");
  }

  #report({ member: { host }, method, request }: Call, what: string): void {
    this.violations.push({ message: `${method} ${shown(request)} at ${host} ${what}.`, host });
  }
}

function shown(fields: Fields): string {
  const text = JSON.stringify(fields);
  return text.length <= 200 ? text : `${text.slice(0, 200)}…`;
}

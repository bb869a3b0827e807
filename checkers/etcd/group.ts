/** Tracks each etcd member's Raft state, applied index and pauses, for use by the monitors. */
import type { HostRecords, Listeners } from "../monitor.ts";
import type { RaftConfigurationRecord, RaftRecords, RaftStateRecord } from "../raft/record.ts";
import type { EtcdRecords } from "./record.ts";

/** The settings of the etcd store that its correctness properties depend on. */
export type EtcdLimits = {
  /** The hosts that can run members. The cluster's initial members have the ids 1, 2 and so on, in this order. */
  readonly hosts: readonly { readonly host: string; readonly raftPort: number; readonly clientPort: number }[];
  readonly clusterId: string;
  readonly hasSessions: boolean;
  readonly requestTimeoutUs: number;
  /** Time after which a member stops waiting for the leader to confirm a linearizable read. */
  readonly confirmTimeoutUs: number;
  readonly leaseExtraUs: number;
  readonly tickUs: number;
  readonly checkpointEveryUs: number;
  readonly hashCheckEveryUs: number;
  readonly progressEveryUs: number;
  /** Maximum duration of one call to the storage engine. 0 means that the engine is synchronous. */
  readonly engineUsMax: number;
  /** True if the limits on pending commands are low enough for the workload to reach them. */
  readonly isThrottled: boolean;
  readonly requestBytesMax: number;
  readonly responseBytesMax: number;
  readonly quotaBytes: number;
  readonly operationsMax: number;
  readonly eventsPerTurn: number;
};

/** Maximum fraction by which a member's clock runs faster or slower than true time. */
export const DRIFT: number = 0.02;
/** Maximum number of storage engine calls that may be queued ahead of a member's task. */
const ENGINE_CALLS_MAX = 2_500;

/** Returns the extra time that a running member is allowed for work that is due at its next tick. */
export function slackUsOf({ tickUs, engineUsMax }: EtcdLimits): number {
  return 3 * tickUs + ENGINE_CALLS_MAX * engineUsMax;
}

/** What the monitors know about a member during one boot of its host. */
export type MemberView = {
  readonly host: string;
  state: RaftStateRecord;
  /** The highest log index that the member is known to have applied. */
  applied: number;
  /** The time at which the member last applied a command. */
  appliedUs: number;
  /** The time at which the member's role or term last changed. */
  roleChangedUs: number;
  /** The time at which the member last restored a snapshot, or 0. */
  imageUs: number;
  /** The time at which the member booted or last resumed. Infinity while it is paused, and after it has gone down. */
  runningSinceUs: number;
  /** The time at which the member's latest pause began, or 0. */
  pausedUs: number;
};

export class GroupView {
  readonly listens: Listeners<RaftRecords & EtcdRecords & HostRecords> = {
    "raft.state": (record, { timeUs }) => this.#follow(record, timeUs),
    "etcd.applied": ({ host, index }, { timeUs }) => this.#change(host, { applied: index, appliedUs: timeUs }),
    "etcd.image": ({ isRestored }, { host, timeUs }) => this.#change(host, isRestored ? { imageUs: timeUs } : {}),
    "host.paused": (host, { timeUs }) => this.#change(host, { runningSinceUs: Infinity, pausedUs: timeUs }),
    "host.resumed": (host, { timeUs }) => this.#change(host, { runningSinceUs: timeUs }),
    "host.down": (host) => {
      this.#change(host, { runningSinceUs: Infinity });
      this.#members.delete(host);
    },
  };
  /** The id of the leader of each term. */
  readonly leaders: Map<number, number> = new Map();
  readonly #members: Map<string, MemberView> = new Map();
  readonly #configurations: Map<string, RaftConfigurationRecord> = new Map();
  readonly #isQuarantined: (host: string) => boolean;

  constructor(isQuarantined: (host: string) => boolean) {
    this.#isQuarantined = isQuarantined;
  }

  /**
   * Returns the member that runs on the host. Returns undefined if there is none, or if the host is quarantined,
   * because its log may then differ from the cluster's.
   */
  at(host: string): MemberView | undefined {
    return this.#isQuarantined(host) ? undefined : this.#members.get(host);
  }

  /** True if the member's host has not gone down since this view was created, and is not quarantined. */
  has(member: MemberView): boolean {
    return this.at(member.host) === member;
  }

  /** Every Raft configuration that has appeared in any member's log. */
  get configurations(): readonly RaftConfigurationRecord[] {
    return [...this.#configurations.values()];
  }

  #change(host: string, fields: Partial<MemberView>): void {
    const member = this.#members.get(host);
    if (member !== undefined) Object.assign(member, fields);
  }

  #follow(state: RaftStateRecord, timeUs: number): void {
    const { host, node, role, term, applied, change, configuration } = state;
    const member = this.#members.get(host);
    if (role === "leader") this.leaders.set(term, node);
    if (change !== null) for (const entry of change.entries) this.#note(entry.configuration);
    if (configuration !== member?.state.configuration) this.#note(configuration);
    if (member === undefined) {
      this.#members.set(host, {
        host,
        state,
        applied,
        roleChangedUs: timeUs,
        appliedUs: 0,
        imageUs: 0,
        runningSinceUs: timeUs,
        pausedUs: 0,
      });
      return;
    }
    if (role !== member.state.role || term !== member.state.term) member.roleChangedUs = timeUs;
    member.state = state;
    member.applied = Math.max(member.applied, applied);
  }

  #note(configuration: RaftConfigurationRecord | undefined): void {
    if (configuration !== undefined) this.#configurations.set(JSON.stringify(configuration), configuration);
  }
}

export function votersIn({ voters, outgoing }: RaftConfigurationRecord): readonly number[] {
  return [...voters, ...outgoing];
}

export function membersIn(configuration: RaftConfigurationRecord): readonly number[] {
  return [...new Set([...votersIn(configuration), ...configuration.learners])];
}

export function peerUrlAt(host: EtcdLimits["hosts"][number] | undefined): string {
  return `http://${host?.host}:${host?.raftPort}`;
}

/** What the monitors of the etcd store know about the members: their Raft state, their progress and their pauses. */
import type { HostRecords, Listeners } from "../monitor.ts";
import type { RaftConfigurationRecord, RaftRecords, RaftStateRecord } from "../raft/record.ts";
import type { EtcdRecords } from "./record.ts";

/** The settings of the store that its obligations depend on. */
export type EtcdLimits = {
  /** By place. */
  readonly hosts: readonly { readonly host: string; readonly raftPort: number; readonly clientPort: number }[];
  readonly clusterId: string;
  readonly hasForwarding: boolean;
  readonly hasSessions: boolean;
  readonly requestTimeoutUs: number;
  /** After this time a member gives up the confirmation of a read. */
  readonly confirmTimeoutUs: number;
  readonly leaseExtraUs: number;
  readonly tickUs: number;
  readonly checkpointEveryUs: number;
  readonly hashCheckEveryUs: number;
  readonly progressEveryUs: number;
  /** The longest call of the storage engine; 0: it is synchronous. */
  readonly engineUsMax: number;
  /** The limits on pending commands are small enough for the workload to reach them. */
  readonly isThrottled: boolean;
  readonly requestBytesMax: number;
  readonly responseBytesMax: number;
  readonly quotaBytes: number;
  readonly operationsMax: number;
  readonly eventsPerTurn: number;
};

/** A member's clock may be this much faster or slower than true time. */
export const DRIFT: number = 0.02;
/** Calls of the engine that may be queued before a member gets to a task. */
const ENGINE_CALLS_MAX = 2_500;

/** The time that a running member may need for something that it does at its next tick. */
export function slackUsOf({ tickUs, engineUsMax }: EtcdLimits): number {
  return 3 * tickUs + ENGINE_CALLS_MAX * engineUsMax;
}

/** One boot of a member. */
export type MemberView = {
  readonly host: string;
  state: RaftStateRecord;
  /** Its store has at least the entries up to here. */
  applied: number;
  /** When it last applied a command. */
  appliedUs: number;
  /** When its role or term changed last. */
  upsetUs: number;
  /** When it last restored a snapshot. */
  imageUs: number;
  /** When it was last resumed, or booted; infinite while it is paused and after its end. */
  runningSinceUs: number;
  /** When its last pause began. */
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

  /** Undefined for a host without a running member, and for one whose log may not be the group's. */
  at(host: string): MemberView | undefined {
    return this.#isQuarantined(host) ? undefined : this.#members.get(host);
  }

  /** True while this boot lasts and is not quarantined. */
  has(member: MemberView): boolean {
    return this.at(member.host) === member;
  }

  /** Every configuration that any log has held. */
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
        upsetUs: timeUs,
        appliedUs: 0,
        imageUs: 0,
        runningSinceUs: timeUs,
        pausedUs: 0,
      });
      return;
    }
    if (role !== member.state.role || term !== member.state.term) member.upsetUs = timeUs;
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

/** The host that the member with this id runs on. */
export function hostOfMember(id: number, { hosts }: EtcdLimits): EtcdLimits["hosts"][number] | undefined {
  return hosts[(id - 1) % hosts.length];
}

export function peerUrlAt(host: EtcdLimits["hosts"][number] | undefined): string {
  return `http://${host?.host}:${host?.raftPort}`;
}

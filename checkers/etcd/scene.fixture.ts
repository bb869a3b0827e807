/** Plays records to the monitors of the etcd store, as a group of three would observe them. n1 leads in term 1. */
import type { Monitor } from "../monitor.ts";
import type { RaftStateRecord } from "../raft/record.ts";
import { EtcdAnswersMonitor } from "./answers-monitor.ts";
import { EtcdClientsMonitor } from "./clients-monitor.ts";
import { EtcdCommandsMonitor } from "./commands-monitor.ts";
import { type EtcdLimits, GroupView } from "./group.ts";
import { EtcdLeaseClockMonitor } from "./lease-clock-monitor.ts";
import { EtcdLogMonitor } from "./log-monitor.ts";
import type { EtcdAppliedRecord } from "./record.ts";
import { REFUSALS, type Refusal } from "./refusals.ts";
import { EtcdRequestedMonitor } from "./requested-monitor.ts";
import { EtcdStreamsMonitor } from "./streams-monitor.ts";

const HOSTS = ["n1", "n2", "n3"];
const LIMITS: EtcdLimits = {
  hosts: HOSTS.map((host) => ({ host, raftPort: 1, clientPort: 2 })),
  clusterId: "1",
  hasSessions: false,
  requestTimeoutUs: 1_000_000,
  confirmTimeoutUs: 400_000,
  leaseExtraUs: 200_000,
  tickUs: 50_000,
  checkpointEveryUs: 0,
  hashCheckEveryUs: 0,
  progressEveryUs: 600_000_000,
  engineUsMax: 0,
  isThrottled: false,
  requestBytesMax: 1_000,
  responseBytesMax: 1_000,
  quotaBytes: 2_000_000_000,
  operationsMax: 4,
  eventsPerTurn: 1_000,
};
const CLIENT_LIMITS = {
  servers: 3,
  attemptTimeoutUs: 100,
  requestTimeoutUs: 1_000,
  backoffUsMax: 10,
  hasSessions: false,
};

type Outcome = Partial<Omit<EtcdAppliedRecord, "refused">> & { readonly refused?: Refusal };

export class Scene {
  nowUs = 0;
  readonly #group = new GroupView(() => false);
  readonly #store: EtcdCommandsMonitor;
  readonly #monitors: readonly Monitor<unknown>[];
  readonly #terms: Map<string, number> = new Map();
  #calls = 0;

  constructor(given: Partial<EtcdLimits> = {}) {
    const [limits, keys] = [{ ...LIMITS, ...given }, new EtcdLogMonitor()];
    this.#store = new EtcdCommandsMonitor(keys, 1);
    const judges = [EtcdLeaseClockMonitor, EtcdAnswersMonitor, EtcdStreamsMonitor];
    this.#monitors = [
      keys,
      this.#store,
      new EtcdRequestedMonitor(limits),
      ...judges.map((Judge) => new Judge(this.#store, this.#group, limits)),
      new EtcdClientsMonitor({ ...CLIENT_LIMITS, hasSessions: limits.hasSessions }),
    ];
    for (const host of HOSTS) this.steps(host, { role: host === "n1" ? "leader" : "follower" });
    this.tell("etcd.promoted", { term: 1 }).wait(1_000);
  }

  /** The first violation of a monitor; "" if it has none. */
  verdictOf(name: string): string {
    const monitor = this.#monitors.find((each) => each.name === name)!;
    monitor.finish?.(this.nowUs);
    return monitor.violations[0]?.message ?? "";
  }

  tell(kind: string, record: unknown, host = "n1"): this {
    const moment = { timeUs: this.nowUs, host, incarnation: 1, isQuarantined: false };
    for (const { listens } of [this.#group, ...this.#monitors])
      (listens as { [kind: string]: (record: unknown, moment: unknown) => void })[kind]?.(record, moment);
    return this;
  }

  /** The monitors look at the time before and after. */
  wait(us: number): this {
    for (const monitor of this.#monitors) monitor.finish?.(this.nowUs);
    this.nowUs += us;
    return this;
  }

  steps(host: string, fields: Partial<RaftStateRecord>): this {
    const configuration = { voters: [1, 2, 3], outgoing: [], learners: [] };
    const change = { kind: "suffix", from: 1, entries: [] };
    const state = {
      host,
      node: HOSTS.indexOf(host) + 1,
      term: 1,
      commit: 0,
      applied: 0,
      configuration,
      change,
      ...fields,
    };
    this.#terms.set(host, state.term);
    return this.tell("raft.state", state, host);
  }

  /** n1 applies the next entry. A put makes a revision, unless `outcome` says otherwise. */
  applies(kind: string, request: object, outcome: Outcome = {}): this {
    const { index, compacted, revision: before } = this.#store.last;
    const revision = outcome.revision ?? before + Number(kind === "put" && outcome.refused === undefined);
    const refused = outcome.refused === undefined ? null : REFUSALS[outcome.refused][1];
    const answer = refused === null ? { header: { revision }, ...outcome.answer } : undefined;
    const record = { host: "n1", index: index + 1, kind, request, compacted, hash: null, ...outcome };
    return this.tell("etcd.applied", { ...record, revision, refused, answer });
  }

  grants(ID: string, TTL: number): this {
    return this.applies("lease_grant", { ID, TTL }, { answer: { ID, TTL } });
  }

  asks(method: string, request: object, host = "n1", bytes = 10): this {
    return this.tell("etcd.asked", { call: ++this.#calls, connection: 0, client: "c1", method, request, bytes }, host);
  }

  /** The last request. */
  answers(fields: object, host = "n1"): this {
    const [member_id, raft_term] = [host.slice(1), this.#terms.get(host)];
    const header = { cluster_id: "1", member_id, raft_term, revision: this.#store.last.revision };
    return this.tell("etcd.answered", { call: this.#calls, response: { header, ...fields } }, host);
  }

  refuses(refusal: Refusal, host = "n1"): this {
    return this.tell("etcd.answered", { call: this.#calls, error: REFUSALS[refusal][1] }, host);
  }

  /** On n1's one stream of watches. */
  requests(request: object): this {
    return this.tell("etcd.watching", { connection: 0, stream: 0, request });
  }

  sends(fields: object, takesMore = true): this {
    const response = { header: { revision: this.#store.last.revision }, ...fields };
    return this.tell("etcd.watching", { connection: 0, stream: 0, response, takesMore });
  }
}

/** A rule's name, what a correct store does (`isRight`) or a wrong one, and a part of the message about the wrong one. */
export type Rule = readonly [string, (scene: Scene, isRight: boolean) => Scene, string, Partial<EtcdLimits>?];

export function verdictsOf(monitor: string, [, play, , limits]: Rule): readonly string[] {
  return [true, false].map((isRight) => play(new Scene(limits), isRight).verdictOf(monitor));
}

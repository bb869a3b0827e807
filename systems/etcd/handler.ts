/**
 * Answers the requests of clients, whatever transport they come by.
 *
 * What is wrong with a request itself is refused here, before the group hears of it; what depends on the store is
 * decided there, in the order of the log.
 */
import type { MembershipChange } from "../raft/changes.ts";
import type { Configuration } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";
import { needsSpace } from "./alarms.ts";
import { checkKey, checkPut, checkTxn } from "./check-request.ts";
import { Cluster, type EtcdMember, listedHosts, type Roster } from "./cluster.ts";
import { campaign, leaderOf, lock, proclaim, resign, unlock } from "./concurrency.ts";
import { ask, look, type Work } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { type Checkpoint, NO_NONCE } from "./lessor.ts";
import { defragment, hashOfEngine, hashOfKeys, statusOf } from "./maintenance.ts";
import { type Command, type Id, make, type Message } from "./messages.ts";
import { encodeBytes } from "./protobuf.ts";
import { answerRange } from "./range.ts";
import type { Session } from "./sessions.ts";
import type { Answers, CommandKind, Store } from "./store.ts";
import { type Sink, STREAMERS, type StreamMethod, type StreamRequest, type StreamResponse } from "./streams.ts";
import { isReadOnly } from "./txn.ts";

/** Each method's request and answer. The names are the paths of etcd's JSON gateway below /v3/. */
export const METHODS = {
  "kv/range": ["RangeRequest", "RangeResponse"],
  "kv/put": ["PutRequest", "PutResponse"],
  "kv/deleterange": ["DeleteRangeRequest", "DeleteRangeResponse"],
  "kv/txn": ["TxnRequest", "TxnResponse"],
  "kv/compaction": ["CompactionRequest", "CompactionResponse"],
  "lease/grant": ["LeaseGrantRequest", "LeaseGrantResponse"],
  "lease/revoke": ["LeaseRevokeRequest", "LeaseRevokeResponse"],
  "lease/keepalive": ["LeaseKeepAliveRequest", "LeaseKeepAliveResponse"],
  "lease/timetolive": ["LeaseTimeToLiveRequest", "LeaseTimeToLiveResponse"],
  "lease/leases": ["LeaseLeasesRequest", "LeaseLeasesResponse"],
  "maintenance/hashkv": ["HashKVRequest", "HashKVResponse"],
  "maintenance/status": ["StatusRequest", "StatusResponse"],
  "maintenance/hash": ["HashRequest", "HashResponse"],
  "maintenance/defragment": ["DefragmentRequest", "DefragmentResponse"],
  "maintenance/alarm": ["AlarmRequest", "AlarmResponse"],
  "maintenance/transfer-leadership": ["MoveLeaderRequest", "MoveLeaderResponse"],
  "cluster/member/list": ["MemberListRequest", "MemberListResponse"],
  "cluster/member/add": ["MemberAddRequest", "MemberAddResponse"],
  "cluster/member/remove": ["MemberRemoveRequest", "MemberRemoveResponse"],
  "cluster/member/update": ["MemberUpdateRequest", "MemberUpdateResponse"],
  "cluster/member/promote": ["MemberPromoteRequest", "MemberPromoteResponse"],
  /** Between our own servers. */
  "cluster/member/start": ["MemberStartRequest", "MemberStartResponse"],
  "lock/lock": ["LockRequest", "LockResponse"],
  "lock/unlock": ["UnlockRequest", "UnlockResponse"],
  "election/campaign": ["CampaignRequest", "CampaignResponse"],
  "election/proclaim": ["ProclaimRequest", "ProclaimResponse"],
  "election/leader": ["LeaderRequest", "LeaderResponse"],
  "election/resign": ["ResignRequest", "ResignResponse"],
} as const;

export type Method = keyof typeof METHODS;
export type RequestOf<M extends Method> = Message<(typeof METHODS)[M][0]>;
export type ResponseOf<M extends Method> = Message<(typeof METHODS)[M][1]>;

export type GroupStatus = {
  readonly clusterId: Id;
  readonly memberId: Id;
  /** "0": none is known. */
  readonly leaderId: Id;
  readonly term: number;
  readonly index: number;
  readonly applied: number;
};

/** The group that agrees on the order of commands, as one member sees it. */
export type Group = {
  status(): GroupStatus;
  /** Resolves with the answer of the store. Rejects with EtcdError: refused, or its fate is unknown ("timeout"). */
  propose<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>>;
  /**
   * The same for a command that any member may hand to the leader. What a leader has decided by its own clock is never
   * submitted: it would outlive its term (etcd-io/etcd#15247).
   */
  submit<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>>;
  /** As of the last entry that this member has applied. */
  configuration(): Configuration;
  /** Resolves once the change is applied here. Rejects as `propose` does. */
  changeMembers(change: MembershipChange): Promise<void>;
  /** Resolves once that voter leads instead of this member. Rejects as `propose` does. */
  moveLeader(to: NodeId): Promise<void>;
  /** Once it resolves, the store of this member has all that any client was answered before the call. */
  confirm(): Promise<void>;
  /** The same for what only the leader knows; rejects with EtcdError on another member. */
  confirmLead(): Promise<void>;
  /** Reads the store of this member. A promise that the work ends with does not hold up later works. */
  read<T>(work: Work<T | Promise<T>>): Promise<T>;
  /** Resolves after the next change of the store. */
  changed(): Promise<void>;
};

export type HandlerOptions = {
  /** Of a request, encoded. */
  readonly requestBytesMax: number;
  /** In a transaction. */
  readonly operationsMax: number;
  /** Of the engine. A request that would exceed it raises the alarm NOSPACE. */
  readonly quotaBytes: number;
  /** All that may have a member. */
  readonly hosts: readonly EtcdMember[];
  /** Default: members run on `hosts`. */
  readonly roster?: Roster;
  readonly nowUs: () => number;
  /** For leases that ask for none, and as the nonce of each: never one that was there before. */
  readonly newLeaseId: () => Id;
};

/** What a port needs to answer its clients. */
export type Answerer = Pick<Handler, "handle" | "stream" | "headerOf">;

/** What etcd adds to a command on its way into the log: the number of the request. */
const COMMAND_HEADER_BYTES = 14;

export class Handler {
  readonly cluster: Cluster;
  readonly #store: Store;
  readonly #group: Group;
  readonly #options: HandlerOptions;
  #hasCaughtUp = false;
  /** Expired leases whose revocation is on its way through the log. */
  readonly #revoking: Set<Id> = new Set();
  #isCheckpointing = false;

  constructor(store: Store, group: Group, options: HandlerOptions) {
    this.#store = store;
    this.#group = group;
    this.#options = options;
    this.cluster = new Cluster(group, options.roster ?? listedHosts(group, options.hosts));
  }

  /**
   * Rejects with EtcdError. With a session, a change of keys or leases happens once, however often it is asked for. A
   * lock or campaign stops waiting once nobody wants its answer.
   */
  async handle<M extends Method>(
    method: M,
    request: RequestOf<M>,
    session: Session | null = null,
    isWanted: () => boolean = () => true,
  ): Promise<ResponseOf<M>> {
    const answer = (await this.#handlers[method](request, session, isWanted)) as ResponseOf<M>;
    return { ...answer, header: this.headerOf(answer.header) };
  }

  /** Resolves when the stream has ended, or the sink is closed. Rejects with EtcdError. */
  stream<M extends StreamMethod>(method: M, request: StreamRequest<M>, sink: Sink<StreamResponse<M>>): Promise<void> {
    const send = (response: StreamResponse<M>): Promise<void> =>
      sink.send({ ...response, header: this.headerOf(response.header) });
    return STREAMERS[method]({ store: this.#store, group: this.#group }, request, { ...sink, send });
  }

  /** With who this member is. A header without a revision gets the newest. */
  headerOf(header: Message<"ResponseHeader"> | null): Message<"ResponseHeader"> {
    const { clusterId, memberId, term } = this.#group.status();
    const revision = header !== null && header.revision !== 0 ? header.revision : this.#store.mvcc.revision;
    return { cluster_id: clusterId, member_id: memberId, revision, raft_term: term };
  }

  readonly #handlers: {
    readonly [M in Method]: (
      request: RequestOf<M>,
      session: Session | null,
      isWanted: () => boolean,
    ) => Promise<ResponseOf<M>>;
  } = {
    "kv/range": async (request) => {
      checkKey(request);
      await this.#catchUp(request.serializable);
      return await this.#group.read(answerRange(this.#store.mvcc, request));
    },
    "kv/put": async (put, session) => {
      checkPut(put);
      return await this.#propose("put", make("Command", { put, session }));
    },
    "kv/deleterange": async (request, session) => {
      checkKey(request);
      return await this.#propose("delete_range", make("Command", { delete_range: request, session }));
    },
    "kv/txn": async (txn, session) => {
      checkTxn(txn, this.#options.operationsMax);
      if (!isReadOnly(txn)) return await this.#propose("txn", make("Command", { txn, session }));
      await this.#catchUp(isSerializable(txn));
      return await this.#group.read(this.#store.txn(txn));
    },
    "kv/compaction": (compaction, session) => this.#propose("compaction", make("Command", { compaction, session })),
    "lease/grant": (request, session) => {
      const nonce = this.#options.newLeaseId();
      const grant = request.ID === "0" ? { ...request, ID: nonce } : request;
      return this.#propose("lease_grant", make("Command", { lease_grant: grant, session, nonce }));
    },
    "lease/revoke": (request, session) =>
      this.#propose("lease_revoke", make("Command", { lease_revoke: request, session })),
    "lease/keepalive": async ({ ID }) => {
      await this.#group.confirmLead();
      const { lessor } = this.#store;
      // The next leader would go by what the log says.
      await lessor.undoCheckpoints(ID, (whole) => this.#checkpoint([whole]));
      return make("LeaseKeepAliveResponse", { ID, TTL: lessor.renew(ID, this.#options.nowUs()) });
    },
    "lease/timetolive": async ({ ID, keys }) => {
      await this.#group.confirmLead();
      const lease = this.#store.lessor.find(ID);
      if (lease === null) return make("LeaseTimeToLiveResponse", { ID, TTL: -1 });
      const TTL = this.#store.lessor.remaining(ID, this.#options.nowUs());
      return make("LeaseTimeToLiveResponse", { ID, TTL, grantedTTL: lease.ttl, keys: keys ? [...lease.keys] : [] });
    },
    "lease/leases": async () => {
      await this.#group.confirm();
      const leases = await this.#group.read(look(() => this.#store.lessor.list()));
      return make("LeaseLeasesResponse", { leases: leases.map((ID) => ({ ID })) });
    },
    "maintenance/hashkv": ({ revision }) => this.#group.read(hashOfKeys(this.#store, revision)),
    "maintenance/status": () => this.#group.read(statusOf(this.#store, this.#group)),
    "maintenance/hash": () => this.#group.read(hashOfEngine(this.#store)),
    "maintenance/defragment": () => this.#group.read(defragment(this.#store)),
    "maintenance/alarm": (alarm) => this.#group.submit("alarm", make("Command", { alarm })),
    "maintenance/transfer-leadership": ({ targetID }) => this.cluster.moveLeader(targetID),
    "cluster/member/list": () => this.cluster.list(),
    "cluster/member/add": (request) => this.cluster.add(request),
    "cluster/member/remove": ({ ID }) => this.cluster.remove(ID),
    "cluster/member/update": (request) => this.cluster.update(request),
    "cluster/member/promote": ({ ID }) => this.cluster.promote(ID),
    "cluster/member/start": (request) => this.cluster.start(request),
    "lock/lock": (request, _session, isWanted) => lock(this, request, isWanted),
    "lock/unlock": (request) => unlock(this, request),
    "election/campaign": (request, _session, isWanted) => campaign(this, request, isWanted),
    "election/proclaim": (request) => proclaim(this, request),
    "election/leader": (request) => leaderOf(this, request),
    "election/resign": (request) => resign(this, request),
  };

  /** Resolves after the next change of the store. */
  changed(): Promise<void> {
    return this.#group.changed();
  }

  /** Revokes the leases that nobody has kept alive; only the leader knows of any. To be called now and then. */
  async revokeExpired(): Promise<void> {
    // Each revocation would be committed, refused, and proposed again.
    if (this.#store.alarms.has("CORRUPT")) return;
    const revoke = async (ID: Id): Promise<void> => {
      // Asked again at each tick, a log that is slower than the ticks would never catch up.
      if (this.#revoking.has(ID)) return;
      this.#revoking.add(ID);
      const command = make("Command", { lease_revoke: { ID }, nonce: this.#store.lessor.find(ID)?.nonce ?? NO_NONCE });
      await this.#group.propose("lease_revoke", command).finally(() => this.#revoking.delete(ID));
    };
    // All at once: after any wait this member may lead in another term, in which the rest were renewed.
    await Promise.all(this.#store.lessor.expired(this.#options.nowUs()).map(revoke));
  }

  /** Tells the log how long leases have left, each this often. To be called now and then. */
  async checkpointLeases(everyUs: number): Promise<void> {
    // One at a time, or they would fill a log that is slower than the ticks.
    if (this.#isCheckpointing) return;
    const checkpoints = this.#store.lessor.dueCheckpoints(this.#options.nowUs(), everyUs);
    if (checkpoints.length === 0) return;
    this.#isCheckpointing = true;
    await this.#checkpoint(checkpoints).finally(() => {
      this.#isCheckpointing = false;
    });
  }

  async #checkpoint(checkpoints: readonly Checkpoint[]): Promise<void> {
    await this.#group.propose("lease_checkpoint", make("Command", { lease_checkpoint: { checkpoints } }));
  }

  /** Has all members compare their keys with those of this one. For the leader to call now and then. */
  async checkHashes(): Promise<void> {
    const hash_check = await this.#group.read(hashOfKeys(this.#store, 0));
    await this.#group.propose("hash_check", make("Command", { hash_check }));
  }

  /** Raises an alarm in the name of this member. */
  async raise(alarm: "NOSPACE" | "CORRUPT"): Promise<void> {
    await this.handle("maintenance/alarm", { action: "ACTIVATE", memberID: this.#group.status().memberId, alarm });
  }

  /** After a boot a member may have less than it has answered from before: its first read is never serializable. */
  async #catchUp(isSerializable: boolean): Promise<void> {
    if (isSerializable && this.#hasCaughtUp) return;
    await this.#group.confirm();
    this.#hasCaughtUp = true;
  }

  async #requireSpace(bytes: number): Promise<void> {
    const fits = async (): Promise<boolean> =>
      (await this.#group.read(ask("size"))) + bytes <= this.#options.quotaBytes;
    if (await fits()) return;
    // This member may not have applied the compaction that has made room.
    await this.#group.confirm();
    if (await fits()) return;
    await this.raise("NOSPACE");
    throw new EtcdError("no-space");
  }

  async #propose<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>> {
    const bytes = encodeBytes("Command", command).length + COMMAND_HEADER_BYTES;
    if (bytes > this.#options.requestBytesMax) throw new EtcdError("request-too-large");
    if (needsSpace(command)) await this.#requireSpace(bytes);
    return await this.#group.submit(kind, command);
  }
}

/**
 * One range that may be answered from this member alone does not make the others so, and comparisons alone are as new as
 * any answer (etcd gives them from what the member has: isTxnSerializable in its v3_server.go).
 */
function isSerializable({ success, failure }: Message<"TxnRequest">): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(({ request_range: range }) => range?.serializable === true);
}

export function isMethod(name: string): name is Method {
  return Object.hasOwn(METHODS, name);
}

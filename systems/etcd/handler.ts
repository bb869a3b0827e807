/**
 * Handles client requests, independently of the transport.
 *
 * Malformed requests are refused here, before they reach the Raft log. Errors that depend on the store's state are
 * detected when the command is applied, in log order.
 */
import type { MembershipChange } from "../raft/changes.ts";
import type { Configuration } from "../raft/configuration.ts";
import type { NodeId } from "../raft/message.ts";
import { needsSpace } from "./alarms.ts";
import { checkKey, checkPut, checkTxn } from "./check-request.ts";
import { Cluster, type Roster } from "./cluster.ts";
import { campaign, leaderOf, lock, proclaim, resign, unlock } from "./concurrency.ts";
import { asWork, callEngine, type Work } from "./engine.ts";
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

/**
 * The request and response message of each method. The method names are the paths of etcd's JSON gateway below /v3/.
 */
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
  /** Not part of etcd's API. A joining member calls this method to claim its id. */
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
  /** The id of the leader, or "0" if none is known. */
  readonly leaderId: Id;
  readonly term: number;
  readonly index: number;
  readonly applied: number;
};

/** One member's interface to the consensus group that orders the commands. */
export type Group = {
  status(): GroupStatus;
  /**
   * Appends a command at the leader, and resolves with the store's response. Rejects with EtcdError if the command is
   * refused, or with the reason "timeout" if its outcome is unknown.
   */
  propose<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>>;
  /**
   * Like `propose`, but a follower may forward the command to the leader. Never use it for a decision based on the
   * leader's clock, such as a lease expiry, which must not outlive that leader's term (etcd-io/etcd#15247).
   */
  submit<K extends CommandKind>(kind: K, command: Command): Promise<Message<Answers[K]>>;
  /** Returns the membership as of the last entry that this member has applied. */
  configuration(): Configuration;
  /**
   * Changes the membership, and resolves once this member has applied the change. Rejects with EtcdError as `propose`
   * does.
   */
  changeMembers(change: MembershipChange): Promise<void>;
  /**
   * Transfers leadership from this member to the voter `to`, and resolves once that voter leads. Rejects with EtcdError
   * as `propose` does.
   */
  moveLeader(to: NodeId): Promise<void>;
  /**
   * A barrier for linearizable reads: resolves once this member's store has every change acknowledged before the call.
   */
  confirm(): Promise<void>;
  /** Like `confirm`, but also verifies that this member is the leader. Rejects with EtcdError if it is not. */
  confirmLead(): Promise<void>;
  /**
   * Runs a read operation on this member's store. If the operation returns a promise, later operations do not wait for
   * it.
   */
  read<T>(work: Work<T | Promise<T>>): Promise<T>;
  /** Resolves after the next change of the store. */
  changed(): Promise<void>;
};

export type HandlerOptions = {
  /** Maximum size of an encoded request. */
  readonly requestBytesMax: number;
  /** Maximum number of operations in a transaction. */
  readonly operationsMax: number;
  /** Maximum size of the data in the engine. A request that would exceed it raises the NOSPACE alarm. */
  readonly quotaBytes: number;
  readonly roster: Roster;
  readonly nowUs: () => number;
  /**
   * Returns an id that was never used before. It serves as the nonce of each lease, and as its id if the client chose
   * none.
   */
  readonly newLeaseId: () => Id;
};

/** The part of the handler that a client port needs to serve requests. */
export type RequestHandler = Pick<Handler, "handle" | "stream" | "headerOf"> & {
  /** True if `outcome`, a response or an error, was relayed from the leader. It is only reported to monitors. */
  isRelayed?(outcome: object): boolean;
};

/**
 * Size of the header with the request's id, which etcd adds to each command in the log. It counts towards the size
 * limit.
 */
const COMMAND_HEADER_BYTES = 14;

export class Handler {
  readonly cluster: Cluster;
  readonly #store: Store;
  readonly #group: Group;
  readonly #options: HandlerOptions;
  #hasCaughtUp = false;
  /** The expired leases whose revocation is proposed but not yet applied. */
  readonly #revoking: Set<Id> = new Set();
  #isCheckpointing = false;

  constructor(store: Store, group: Group, options: HandlerOptions) {
    this.#store = store;
    this.#group = group;
    this.#options = options;
    this.cluster = new Cluster(group, options.roster);
  }

  /**
   * Executes a request, or rejects with EtcdError. With a session, a change to keys or leases takes effect once,
   * however often it is retried. A lock or campaign stops waiting once `isWanted` returns false.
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

  /**
   * Serves a streaming method. Resolves when the stream ends or the sink is closed. Rejects with EtcdError if it is
   * refused.
   */
  stream<M extends StreamMethod>(method: M, request: StreamRequest<M>, sink: Sink<StreamResponse<M>>): Promise<void> {
    const send = (response: StreamResponse<M>): Promise<void> =>
      sink.send({ ...response, header: this.headerOf(response.header) });
    return STREAMERS[method]({ store: this.#store, group: this.#group }, request, { ...sink, send });
  }

  /**
   * Returns a response header with this member's ids and term. If `header` has no revision, the current one is used.
   */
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
      // Clear the lease's checkpoint in the log first. Otherwise the next leader would use it and expire the lease
      // early.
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
      const leases = await this.#group.read(asWork(() => this.#store.lessor.list()));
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

  /** Proposes the revocation of all expired leases. Does nothing on a follower. Call it periodically. */
  async revokeExpired(): Promise<void> {
    // Under the CORRUPT alarm, each revocation would be committed, refused and proposed again.
    if (this.#store.alarms.has("CORRUPT")) return;
    const revoke = async (ID: Id): Promise<void> => {
      // Skip a revocation that is already pending. Repeating it at each tick could keep a slow log from ever catching
      // up.
      if (this.#revoking.has(ID)) return;
      this.#revoking.add(ID);
      const command = make("Command", { lease_revoke: { ID }, nonce: this.#store.lessor.find(ID)?.nonce ?? NO_NONCE });
      await this.#group.propose("lease_revoke", command).finally(() => this.#revoking.delete(ID));
    };
    // Propose all revocations at once. After an await, this member might lead a later term, in which the remaining
    // leases were renewed.
    await Promise.all(this.#store.lessor.expired(this.#options.nowUs()).map(revoke));
  }

  /** Writes the remaining time of each lease to the log, at most once every `everyUs`. Call it periodically. */
  async checkpointLeases(everyUs: number): Promise<void> {
    // Allow only one pending checkpoint command. Otherwise they would pile up whenever commits take longer than a tick.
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

  /**
   * Proposes a command that makes all members compare their hash of the keys with this member's. The leader calls this
   * periodically.
   */
  async checkHashes(): Promise<void> {
    const hash_check = await this.#group.read(hashOfKeys(this.#store, 0));
    await this.#group.propose("hash_check", make("Command", { hash_check }));
  }

  /** Raises an alarm under this member's id. */
  async raise(alarm: "NOSPACE" | "CORRUPT"): Promise<void> {
    await this.handle("maintenance/alarm", { action: "ACTIVATE", memberID: this.#group.status().memberId, alarm });
  }

  /**
   * Waits until the store is current, unless the read is serializable. The first read after a boot always waits,
   * because the member's state may be older than responses that it gave before the restart.
   */
  async #catchUp(isSerializable: boolean): Promise<void> {
    if (isSerializable && this.#hasCaughtUp) return;
    await this.#group.confirm();
    this.#hasCaughtUp = true;
  }

  async #requireSpace(bytes: number): Promise<void> {
    const fits = async (): Promise<boolean> =>
      (await this.#group.read(callEngine("size"))) + bytes <= this.#options.quotaBytes;
    if (await fits()) return;
    // Catch up and check again, because this member may not have applied a compaction that freed space.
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
 * True if a transaction consists only of serializable ranges, and has at least one. A transaction with only comparisons
 * is linearizable here, whereas etcd serves it from local state (isTxnSerializable in its v3_server.go).
 */
function isSerializable({ success, failure }: Message<"TxnRequest">): boolean {
  const operations = [...success, ...failure];
  return operations.length > 0 && operations.every(({ request_range: range }) => range?.serializable === true);
}

export function isMethod(name: string): name is Method {
  return Object.hasOwn(METHODS, name);
}

/**
 * The requests and responses of etcd v3 as plain records, with the field names, field numbers and enum values of its
 * published protocol (rpc.proto, kv.proto, v3lock.proto, v3election.proto; API 3.4).
 *
 * One table defines the fields of each message. Its type, its JSON form (json.ts) and its binary form (protobuf.ts) are
 * derived from that table. As in proto3, an absent field has its zero value, so a record always has all fields.
 */
import type { Bytes } from "./bytes.ts";
import { accessOf, type RecordAccess } from "./record-access.ts";

/** A 64-bit identifier as a decimal string, because a JavaScript number cannot hold it. "0" means none. */
export type Id = string;

/** The protocol's enums. The position of a name in its list is its numeric value. */
export const ENUMS = {
  SortOrder: ["NONE", "ASCEND", "DESCEND"],
  SortTarget: ["KEY", "VERSION", "CREATE", "MOD", "VALUE"],
  CompareResult: ["EQUAL", "GREATER", "LESS", "NOT_EQUAL"],
  CompareTarget: ["VERSION", "CREATE", "MOD", "VALUE", "LEASE"],
  EventType: ["PUT", "DELETE"],
  FilterType: ["NOPUT", "NODELETE"],
  AlarmAction: ["GET", "ACTIVATE", "DEACTIVATE"],
  AlarmType: ["NONE", "NOSPACE", "CORRUPT"],
} as const;

/**
 * The protocol's messages. Each field has its number and its type. `X[]` is a list of X, and a nested message is null
 * if absent.
 */
export const MESSAGES = {
  KeyValue: {
    key: [1, "bytes"],
    create_revision: [2, "int64"],
    mod_revision: [3, "int64"],
    version: [4, "int64"],
    value: [5, "bytes"],
    lease: [6, "id"],
  },
  Event: { type: [1, "EventType"], kv: [2, "KeyValue"], prev_kv: [3, "KeyValue"] },
  ResponseHeader: {
    cluster_id: [1, "id"],
    member_id: [2, "id"],
    revision: [3, "int64"],
    raft_term: [4, "int64"],
  },

  RangeRequest: {
    key: [1, "bytes"],
    range_end: [2, "bytes"],
    limit: [3, "int64"],
    revision: [4, "int64"],
    sort_order: [5, "SortOrder"],
    sort_target: [6, "SortTarget"],
    serializable: [7, "bool"],
    keys_only: [8, "bool"],
    count_only: [9, "bool"],
    min_mod_revision: [10, "int64"],
    max_mod_revision: [11, "int64"],
    min_create_revision: [12, "int64"],
    max_create_revision: [13, "int64"],
  },
  RangeResponse: { header: [1, "ResponseHeader"], kvs: [2, "KeyValue[]"], more: [3, "bool"], count: [4, "int64"] },
  PutRequest: {
    key: [1, "bytes"],
    value: [2, "bytes"],
    lease: [3, "id"],
    prev_kv: [4, "bool"],
    ignore_value: [5, "bool"],
    ignore_lease: [6, "bool"],
  },
  PutResponse: { header: [1, "ResponseHeader"], prev_kv: [2, "KeyValue"] },
  DeleteRangeRequest: { key: [1, "bytes"], range_end: [2, "bytes"], prev_kv: [3, "bool"] },
  DeleteRangeResponse: { header: [1, "ResponseHeader"], deleted: [2, "int64"], prev_kvs: [3, "KeyValue[]"] },

  Compare: {
    result: [1, "CompareResult"],
    target: [2, "CompareTarget"],
    key: [3, "bytes"],
    version: [4, "int64"],
    create_revision: [5, "int64"],
    mod_revision: [6, "int64"],
    value: [7, "bytes"],
    lease: [8, "id"],
    range_end: [64, "bytes"],
  },
  /** One operation of a transaction. Exactly one field is set. */
  RequestOp: {
    request_range: [1, "RangeRequest"],
    request_put: [2, "PutRequest"],
    request_delete_range: [3, "DeleteRangeRequest"],
    request_txn: [4, "TxnRequest"],
  },
  ResponseOp: {
    response_range: [1, "RangeResponse"],
    response_put: [2, "PutResponse"],
    response_delete_range: [3, "DeleteRangeResponse"],
    response_txn: [4, "TxnResponse"],
  },
  TxnRequest: { compare: [1, "Compare[]"], success: [2, "RequestOp[]"], failure: [3, "RequestOp[]"] },
  TxnResponse: { header: [1, "ResponseHeader"], succeeded: [2, "bool"], responses: [3, "ResponseOp[]"] },
  CompactionRequest: { revision: [1, "int64"], physical: [2, "bool"] },
  CompactionResponse: { header: [1, "ResponseHeader"] },

  LeaseGrantRequest: { TTL: [1, "int64"], ID: [2, "id"] },
  LeaseGrantResponse: { header: [1, "ResponseHeader"], ID: [2, "id"], TTL: [3, "int64"], error: [4, "string"] },
  LeaseRevokeRequest: { ID: [1, "id"] },
  LeaseRevokeResponse: { header: [1, "ResponseHeader"] },
  LeaseKeepAliveRequest: { ID: [1, "id"] },
  LeaseKeepAliveResponse: { header: [1, "ResponseHeader"], ID: [2, "id"], TTL: [3, "int64"] },
  LeaseTimeToLiveRequest: { ID: [1, "id"], keys: [2, "bool"] },
  LeaseTimeToLiveResponse: {
    header: [1, "ResponseHeader"],
    ID: [2, "id"],
    TTL: [3, "int64"],
    grantedTTL: [4, "int64"],
    keys: [5, "bytes[]"],
  },
  /** Records the seconds that a lease has left. A `remaining_TTL` of 0 means its full time to live. */
  LeaseCheckpoint: { ID: [1, "id"], remaining_TTL: [2, "int64"], nonce: [212, "id"] },
  LeaseCheckpointRequest: { checkpoints: [1, "LeaseCheckpoint[]"] },
  LeaseCheckpointResponse: { header: [1, "ResponseHeader"] },
  LeaseLeasesRequest: {},
  LeaseStatus: { ID: [1, "id"] },
  LeaseLeasesResponse: { header: [1, "ResponseHeader"], leases: [2, "LeaseStatus[]"] },

  /** A request on a watch stream. Exactly one field is set. */
  WatchRequest: {
    create_request: [1, "WatchCreateRequest"],
    cancel_request: [2, "WatchCancelRequest"],
    progress_request: [3, "WatchProgressRequest"],
  },
  WatchCreateRequest: {
    key: [1, "bytes"],
    range_end: [2, "bytes"],
    start_revision: [3, "int64"],
    progress_notify: [4, "bool"],
    filters: [5, "FilterType[]"],
    prev_kv: [6, "bool"],
    watch_id: [7, "int64"],
    fragment: [8, "bool"],
  },
  WatchCancelRequest: { watch_id: [1, "int64"] },
  WatchProgressRequest: {},
  WatchResponse: {
    header: [1, "ResponseHeader"],
    watch_id: [2, "int64"],
    created: [3, "bool"],
    canceled: [4, "bool"],
    compact_revision: [5, "int64"],
    cancel_reason: [6, "string"],
    fragment: [7, "bool"],
    events: [11, "Event[]"],
  },

  HashKVRequest: { revision: [1, "int64"] },
  HashKVResponse: { header: [1, "ResponseHeader"], hash: [2, "int64"], compact_revision: [3, "int64"] },
  StatusRequest: {},
  StatusResponse: {
    header: [1, "ResponseHeader"],
    version: [2, "string"],
    dbSize: [3, "int64"],
    leader: [4, "id"],
    raftIndex: [5, "int64"],
    raftTerm: [6, "int64"],
    raftAppliedIndex: [7, "int64"],
    errors: [8, "string[]"],
    dbSizeInUse: [9, "int64"],
    isLearner: [10, "bool"],
  },
  HashRequest: {},
  HashResponse: { header: [1, "ResponseHeader"], hash: [2, "int64"] },
  DefragmentRequest: {},
  DefragmentResponse: { header: [1, "ResponseHeader"] },
  AlarmRequest: { action: [1, "AlarmAction"], memberID: [2, "id"], alarm: [3, "AlarmType"] },
  AlarmMember: { memberID: [1, "id"], alarm: [2, "AlarmType"] },
  AlarmResponse: { header: [1, "ResponseHeader"], alarms: [2, "AlarmMember[]"] },
  SnapshotRequest: {},
  SnapshotResponse: { header: [1, "ResponseHeader"], remaining_bytes: [2, "int64"], blob: [3, "bytes"] },
  MoveLeaderRequest: { targetID: [1, "id"] },
  MoveLeaderResponse: { header: [1, "ResponseHeader"] },

  /** A member of the cluster. Until it has started, it has no name and no client URLs. */
  Member: {
    ID: [1, "id"],
    name: [2, "string"],
    peerURLs: [3, "string[]"],
    clientURLs: [4, "string[]"],
    isLearner: [5, "bool"],
  },
  MemberListRequest: {},
  MemberListResponse: { header: [1, "ResponseHeader"], members: [2, "Member[]"] },
  MemberAddRequest: { peerURLs: [1, "string[]"], isLearner: [2, "bool"] },
  MemberAddResponse: { header: [1, "ResponseHeader"], member: [2, "Member"], members: [3, "Member[]"] },
  MemberRemoveRequest: { ID: [1, "id"] },
  MemberRemoveResponse: { header: [1, "ResponseHeader"], members: [2, "Member[]"] },
  MemberPromoteRequest: { ID: [1, "id"] },
  MemberPromoteResponse: { header: [1, "ResponseHeader"], members: [2, "Member[]"] },
  MemberUpdateRequest: { ID: [1, "id"], peerURLs: [2, "string[]"] },
  MemberUpdateResponse: { header: [1, "ResponseHeader"], members: [2, "Member[]"] },
  /**
   * Not part of etcd's API. A host with an empty disk sends this to claim the member that was added for it. `boot`
   * identifies the claimant: its boot count from 1, or in an open cluster a random number for its disk.
   */
  MemberStartRequest: { name: [1, "string"], boot: [2, "int64"], peerURLs: [3, "string[]"] },
  MemberStartResponse: { header: [1, "ResponseHeader"], ID: [2, "id"] },

  LockRequest: { name: [1, "bytes"], lease: [2, "id"] },
  LockResponse: { header: [1, "ResponseHeader"], key: [2, "bytes"] },
  UnlockRequest: { key: [1, "bytes"] },
  UnlockResponse: { header: [1, "ResponseHeader"] },
  LeaderKey: { name: [1, "bytes"], key: [2, "bytes"], rev: [3, "int64"], lease: [4, "id"] },
  CampaignRequest: { name: [1, "bytes"], lease: [2, "id"], value: [3, "bytes"] },
  CampaignResponse: { header: [1, "ResponseHeader"], leader: [2, "LeaderKey"] },
  LeaderRequest: { name: [1, "bytes"] },
  LeaderResponse: { header: [1, "ResponseHeader"], kv: [2, "KeyValue"] },
  ProclaimRequest: { leader: [1, "LeaderKey"], value: [2, "bytes"] },
  ProclaimResponse: { header: [1, "ResponseHeader"] },
  ResignRequest: { leader: [1, "LeaderKey"] },
  ResignResponse: { header: [1, "ResponseHeader"] },

  /**
   * An entry of the Raft log, with exactly one of the command fields set. Field numbers below 200 are those of etcd's
   * InternalRaftRequest.
   */
  Command: {
    put: [4, "PutRequest"],
    delete_range: [5, "DeleteRangeRequest"],
    txn: [6, "TxnRequest"],
    compaction: [7, "CompactionRequest"],
    lease_grant: [8, "LeaseGrantRequest"],
    lease_revoke: [9, "LeaseRevokeRequest"],
    alarm: [10, "AlarmRequest"],
    lease_checkpoint: [11, "LeaseCheckpointRequest"],
    member: [200, "MemberRecord"],
    /** The leader's hash of its keys, which each member compares with its own. */
    hash_check: [201, "HashKVResponse"],
    // `origin` and `session` may accompany any command.
    origin: [210, "Origin"],
    session: [211, "Session"],
    /** The nonce of the lease that is granted or has expired. It distinguishes leases that reuse an id (lessor.ts). */
    nonce: [212, "id"],
  },
  /**
   * Identifies a forwarded command: the member that waits for its response, and the number that this member gave it.
   */
  Origin: { member: [1, "int64"], context: [2, "int64"] },
  /** Identifies a request across all its retries, so that it takes effect only once (sessions.ts). */
  Session: { lease: [1, "id"], sequence: [2, "int64"] },
  SessionRecord: { sequence: [1, "int64"], answer: [2, "bytes"], kind: [3, "string"] },
  /**
   * The stored record of an added member. `boot` is the boot of its host in which it started, or 0 if it has not
   * started. In an open cluster, every member has a record with its name and URLs, and `boot` is a random number that
   * identifies its disk.
   */
  MemberRecord: {
    ID: [1, "id"],
    isLearner: [2, "bool"],
    boot: [3, "int64"],
    name: [4, "string"],
    peerURLs: [5, "string[]"],
    clientURLs: [6, "string[]"],
  },
  HashCheckResponse: { header: [1, "ResponseHeader"], isDifferent: [2, "bool"] },
  /** The stored form of a lease. */
  Lease: { ID: [1, "id"], TTL: [2, "int64"], RemainingTTL: [3, "int64"], nonce: [212, "id"] },

  /** Identifies the cluster and the member that a disk belongs to, in an open cluster (open/identity.ts). */
  Identity: { cluster: [1, "int64"], id: [2, "int64"], boot: [3, "int64"], hasLog: [4, "bool"] },
  /** The first frame on a connection between members of an open cluster (open/peer-port.ts). */
  Greeting: { from: [1, "Identity"], to: [2, "int64"], isRaft: [3, "bool"], peerURLs: [4, "string[]"] },

  /**
   * A request in Seedbed's own wire protocol between clients and members. Every response repeats the request's `id`.
   */
  WireRequest: { id: [1, "int64"], method: [2, "string"], body: [3, "bytes"], session: [4, "Session"] },
  /**
   * A response in Seedbed's own wire protocol. `error` is the text of a refusal, or empty on success. `leader`
   * identifies the host that the client should try instead, or is 0.
   */
  WireResponse: { id: [1, "int64"], error: [2, "string"], body: [3, "bytes"], leader: [4, "int64"] },
} as const;

export type MessageName = keyof typeof MESSAGES;
export type EnumName = keyof typeof ENUMS;

type Scalars = { bytes: Bytes; string: string; int64: number; id: Id; bool: boolean };
type ValueOf<T> = T extends `${infer Item}[]`
  ? readonly NonNullable<ValueOf<Item>>[]
  : T extends keyof Scalars
    ? Scalars[T]
    : T extends EnumName
      ? (typeof ENUMS)[T][number]
      : T extends MessageName
        ? Message<T> | null
        : never;
type FieldType<F> = F extends readonly [number, infer T] ? T : never;

/**
 * The type of the message named N. Integers beyond 2^53 are rounded, but no real revision, count or limit is that
 * large.
 */
export type Message<N extends MessageName> = {
  readonly [F in keyof (typeof MESSAGES)[N]]: ValueOf<FieldType<(typeof MESSAGES)[N][F]>>;
};

export type KeyValue = Message<"KeyValue">;
export type Event = Message<"Event">;
export type Command = Message<"Command">;
export type RequestOp = Message<"RequestOp">;
export type ResponseOp = Message<"ResponseOp">;

/** Describes one field of a message, for the generic encoders and decoders. */
export type Field = {
  readonly name: string;
  readonly number: number;
  /** The field's index among the fields of its message. */
  readonly place: number;
  readonly type: string;
  readonly kind: keyof Scalars | "enum" | "message";
  readonly isList: boolean;
  /** The field's value when it is absent. */
  readonly zero: unknown;
};

export type Layout = RecordAccess & {
  readonly fields: readonly Field[];
  readonly byNumber: readonly (Field | undefined)[];
  readonly zeros: readonly unknown[];
};

const ZEROS: Scalars = { bytes: "", string: "", int64: 0, id: "0", bool: false };

const LAYOUTS: ReadonlyMap<string, Layout> = new Map(
  Object.entries(MESSAGES).map(([message, table]) => {
    const fields = Object.entries(table).map(fieldOf);
    const byNumber: Field[] = [];
    for (const field of fields) byNumber[field.number] = field;
    const { recordOf, valuesOf } = accessOf(Object.keys(table));
    return [message, { fields, byNumber, zeros: fields.map(({ zero }) => zero), recordOf, valuesOf }];
  }),
);

function fieldOf([name, [number, declared]]: [string, readonly [number, string]], place: number): Field {
  const isList = declared.endsWith("[]");
  const type = isList ? declared.slice(0, -2) : declared;
  const scalar = type as keyof Scalars;
  const kind = isEnum(type) ? "enum" : isMessage(type) ? "message" : scalar;
  const zero = isEnum(type) ? ENUMS[type][0] : (ZEROS[scalar] ?? null);
  return { name, number, place, type, kind, isList, zero: isList ? [] : zero };
}

export function layoutOf(message: MessageName): Layout {
  return LAYOUTS.get(message)!; // LAYOUTS has an entry for every message
}

export function fieldsOf(message: MessageName): readonly Field[] {
  return layoutOf(message).fields;
}

export function isMessage(type: string): type is MessageName {
  return Object.hasOwn(MESSAGES, type);
}

export function isEnum(type: string): type is EnumName {
  return Object.hasOwn(ENUMS, type);
}

/** Creates a message with the given fields. All other fields have their zero value. */
export function make<N extends MessageName>(message: N, fields?: Partial<Message<N>>): Message<N> {
  const { recordOf, zeros } = layoutOf(message);
  return Object.assign(recordOf(zeros), fields) as Message<N>;
}

/** Returns a response header with only the revision. The handler fills in the cluster, the member and the term. */
export function headerAt(revision: number): Message<"ResponseHeader"> {
  return { cluster_id: "0", member_id: "0", revision, raft_term: 0 };
}

/**
 * The errors with which etcd refuses requests, with their gRPC status codes and texts (api/v3rpc/rpctypes/error.go of
 * etcd 3.4).
 */

/** The gRPC status codes (https://grpc.io/docs/guides/status-codes). */
const CODES = {
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  NOT_FOUND: 5,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  OUT_OF_RANGE: 11,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
} as const;

const ERRORS = {
  "empty-key": ["INVALID_ARGUMENT", "etcdserver: key is not provided"],
  "key-not-found": ["INVALID_ARGUMENT", "etcdserver: key not found"],
  "value-provided": ["INVALID_ARGUMENT", "etcdserver: value is provided"],
  "lease-provided": ["INVALID_ARGUMENT", "etcdserver: lease is provided"],
  "too-many-operations": ["INVALID_ARGUMENT", "etcdserver: too many operations in txn request"],
  "duplicate-key": ["INVALID_ARGUMENT", "etcdserver: duplicate key given in txn request"],
  "request-too-large": ["INVALID_ARGUMENT", "etcdserver: request is too large"],
  compacted: ["OUT_OF_RANGE", "etcdserver: mvcc: required revision has been compacted"],
  "future-revision": ["OUT_OF_RANGE", "etcdserver: mvcc: required revision is a future revision"],
  "lease-not-found": ["NOT_FOUND", "etcdserver: requested lease not found"],
  "lease-exists": ["FAILED_PRECONDITION", "etcdserver: lease already exists"],
  "lease-ttl-too-large": ["OUT_OF_RANGE", "etcdserver: too large lease TTL"],
  "too-many-requests": ["RESOURCE_EXHAUSTED", "etcdserver: too many requests"],
  "not-the-leader": ["FAILED_PRECONDITION", "etcdserver: not leader"],
  "leader-changed": ["UNAVAILABLE", "etcdserver: leader changed"],
  timeout: ["UNAVAILABLE", "etcdserver: request timed out"],
  "no-space": ["RESOURCE_EXHAUSTED", "etcdserver: mvcc: database space exceeded"],
  corrupt: ["DATA_LOSS", "etcdserver: corrupt cluster"],
  "member-exists": ["FAILED_PRECONDITION", "etcdserver: member ID already exist"],
  "member-not-found": ["NOT_FOUND", "etcdserver: member not found"],
  "bad-urls": ["INVALID_ARGUMENT", "etcdserver: given member URLs are invalid"],
  "urls-exist": ["FAILED_PRECONDITION", "etcdserver: Peer URLs already exists"],
  "too-many-learners": ["FAILED_PRECONDITION", "etcdserver: too many learner members in cluster"],
  "not-a-learner": ["FAILED_PRECONDITION", "etcdserver: can only promote a learner member"],
  "learner-lags": ["FAILED_PRECONDITION", "etcdserver: can only promote a learner member which is in sync with leader"],
  "no-quorum": ["UNKNOWN", "etcdserver: re-configuration failed due to not enough started members"],
  "bad-transferee": ["FAILED_PRECONDITION", "etcdserver: bad leader transferee"],
  /** This error is not from etcd, which has no sessions for retrying writes. */
  "no-session": ["FAILED_PRECONDITION", "session: the session has ended or has moved on"],
  "session-expired": ["UNKNOWN", "mutex: session is expired"],
  "no-election-leader": ["UNKNOWN", "election: no leader"],
  "not-leader": ["UNKNOWN", "election: not leader"],
} as const;

export type ErrorName = keyof typeof ERRORS;
export const ERROR_NAMES = Object.keys(ERRORS) as readonly ErrorName[];

/** The refusal of a request. The request has had no effect and never will, unless the reason is "timeout". */
export class EtcdError extends Error {
  readonly reason: ErrorName;
  /** The gRPC status code. */
  readonly code: number;
  constructor(reason: ErrorName, code: keyof typeof CODES = ERRORS[reason][0]) {
    // Do not capture a stack trace. A refusal is a normal response, and the trace would cost more than most requests.
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = 0;
    super(ERRORS[reason][1]);
    Error.stackTraceLimit = stackTraceLimit;
    this.name = "EtcdError";
    this.reason = reason;
    this.code = CODES[code];
  }
}

/** Returns the EtcdError that has this message, or null if the message is not one of etcd's errors. */
export function refusalOf(message: string): EtcdError | null {
  const reason = ERROR_NAMES.find((name) => ERRORS[name][1] === message);
  return reason === undefined ? null : new EtcdError(reason);
}

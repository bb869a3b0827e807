/** The stored form of the topology: one frame with a checksum, which holds a version byte and the value. */
import { concatenate } from "../kit/bytes.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { frame, readFrames } from "../kit/frame.ts";
import { decode, encode, FLAG, listOf, nullable, oneOf, struct, TEXT, UINT, union } from "../kit/shape.ts";
import type { IdRange } from "./driver.ts";
import { ManagerError, refuse } from "./errors.ts";
import type { Gtid } from "./position.ts";
import type { Child, Choice, Group, Loss, Operation, Pool, Replica, Request, Topology } from "./topology.ts";

const VERSION = 1;
export const TOPOLOGY_BYTES_MAX = 1_048_576;

const TEXTS = listOf(TEXT);
const POSITION = listOf(struct<Gtid>({ domain: UINT, server: UINT, sequence: UINT }));
const ROLE = oneOf(["active", "standby", "backup"]);
const REPLICA_STATE = oneOf(["attached", "joining", "unknown", "detached", "copying"]);

const POOL = struct<Pool>({
  name: TEXT,
  range: struct<IdRange>({ min: UINT, max: nullable(UINT) }),
  state: oneOf(["building", "copied", "reads", "serving", "retired"]),
  parent: nullable(TEXT),
  primary: TEXT,
  replicas: listOf(struct<Replica>({ server: TEXT, role: ROLE, state: REPLICA_STATE, needsCopy: FLAG })),
  loss: nullable(struct<Loss>({ server: TEXT, after: POSITION, reasons: TEXTS })),
});

const REQUEST = union<Request>({
  promote: { pool: TEXT, to: nullable(TEXT) },
  failover: { pool: TEXT, acceptsLoss: FLAG },
  reopen: { pool: TEXT },
  clone: { pool: TEXT, role: ROLE },
  rejoin: { pool: TEXT, server: TEXT },
  remove: { pool: TEXT, server: TEXT, isGone: FLAG },
  "add-spare": { server: TEXT },
  split: { pool: TEXT, children: listOf(struct<Child>({ name: TEXT, min: UINT })), replicas: UINT },
  "split-reads": { pool: TEXT },
  "split-writes": { pool: TEXT },
  "split-cleanup": { pool: TEXT },
  cutover: { pool: TEXT, replicas: UINT, name: TEXT, min: UINT },
});

const OPERATION = struct<Operation>({
  epoch: UINT,
  request: REQUEST,
  pools: TEXTS,
  groups: listOf(struct<Group>({ pool: TEXT, servers: TEXTS })),
  step: UINT,
  choice: nullable(struct<Choice>({ server: TEXT, position: POSITION, isClosed: FLAG, behind: TEXTS, doubts: TEXTS })),
});

const TOPOLOGY = struct<Topology>({
  isSemiSync: FLAG,
  epoch: UINT,
  pools: listOf(POOL),
  spares: TEXTS,
  retired: TEXTS,
  operations: listOf(OPERATION),
});

function refusingMalformed<T>(what: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (error instanceof RangeError) refuse(`The ${what} is malformed. ${error.message}`);
    throw error;
  }
}

export function checkRequest(request: Request): void {
  refusingMalformed("request", () => REQUEST.size(request));
}

export function encodeTopology(topology: Topology): Uint8Array {
  const body = refusingMalformed("topology", () => encode(TOPOLOGY, topology));
  if (body.length > TOPOLOGY_BYTES_MAX) refuse(`The topology is larger than ${TOPOLOGY_BYTES_MAX} bytes.`);
  return frame(concatenate([Uint8Array.of(VERSION), body]));
}

/** Throws ManagerError with the code `corrupt`. */
export function decodeTopology(bytes: Uint8Array): Topology {
  const corrupt = (why: string): ManagerError => new ManagerError("corrupt", `The stored topology ${why}`);
  const { payloads, isWhole } = readFrames(bytes);
  const [payload] = payloads;
  if (!isWhole || payload === undefined || payloads.length > 1) throw corrupt("fails its checksum.");
  if (payload[0] !== VERSION) throw corrupt(`has format ${payload[0]}; this version reads format ${VERSION}.`);
  try {
    return decode(TOPOLOGY, payload.subarray(1));
  } catch (error) {
    throw error instanceof DecodeError ? corrupt(`is malformed: ${error.message}`) : error;
  }
}

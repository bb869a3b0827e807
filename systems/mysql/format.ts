/** The stored form of the topology: one frame with a checksum, which holds a version byte and the value. */
import { concatenate } from "../kit/bytes.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { frame, readFrames } from "../kit/frame.ts";
import {
  decode,
  encode,
  type Fields,
  type Shape,
  FLAG,
  listOf,
  nullable,
  oneOf,
  struct,
  TEXT,
  UINT,
  union,
} from "../kit/shape.ts";
import type { IdRange } from "./driver.ts";
import { ManagerError, refuse } from "./errors.ts";
import type { Gtid, Position } from "./position.ts";
import type { Child, Choice, Group, Loss, Operation, Pool, Replica, Request, Topology } from "./topology.ts";

export const TOPOLOGY_BYTES_MAX = 1_048_576;

const TEXTS = listOf(TEXT);
const GTID = struct<Pick<Gtid, "domain" | "server" | "sequence">>({ domain: UINT, server: UINT, sequence: UINT });
const INTERVAL = struct<Gtid>({ domain: UINT, server: UINT, sequence: UINT, uuid: TEXT, first: UINT } as Fields<Gtid>);
const ROLE = oneOf(["active", "standby", "backup"]);
const REPLICA_STATE = oneOf(["attached", "joining", "unknown", "detached", "copying"]);

const poolShape = (position: Shape<Position>): Shape<Pool> =>
  struct<Pool>({
    name: TEXT,
    range: struct<IdRange>({ min: UINT, max: nullable(UINT) }),
    state: oneOf(["building", "copied", "reads", "serving", "retired"]),
    parent: nullable(TEXT),
    primary: TEXT,
    replicas: listOf(struct<Replica>({ server: TEXT, role: ROLE, state: REPLICA_STATE, needsCopy: FLAG })),
    loss: nullable(struct<Loss>({ server: TEXT, after: position, reasons: TEXTS })),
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

const operationShape = (position: Shape<Position>): Shape<Operation> =>
  struct<Operation>({
    epoch: UINT,
    request: REQUEST,
    pools: TEXTS,
    groups: listOf(struct<Group>({ pool: TEXT, servers: TEXTS })),
    step: UINT,
    choice: nullable(struct<Choice>({ server: TEXT, position, isClosed: FLAG, behind: TEXTS, doubts: TEXTS })),
  });

const topologyShape = (position: Shape<Position>): Shape<Topology> =>
  struct<Topology>({
    isSemiSync: FLAG,
    epoch: UINT,
    pools: listOf(poolShape(position)),
    spares: TEXTS,
    retired: TEXTS,
    operations: listOf(operationShape(position)),
  });

/**
 * The codecs of formats 1 (MariaDB's positions) and 2 (MySQL's). A topology without positions is stored in format 1.
 */
const FORMATS = [topologyShape(listOf(GTID)), topologyShape(listOf(INTERVAL))];

function formatOf({ pools, operations }: Topology): number {
  const positions = [...pools.map(({ loss }) => loss?.after), ...operations.map(({ choice }) => choice?.position)];
  return positions.some((position) => position?.some(({ uuid }) => uuid !== undefined)) ? 2 : 1;
}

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
  const format = formatOf(topology);
  const body = refusingMalformed("topology", () => encode(FORMATS[format - 1]!, topology));
  if (body.length > TOPOLOGY_BYTES_MAX) refuse(`The topology is larger than ${TOPOLOGY_BYTES_MAX} bytes.`);
  return frame(concatenate([Uint8Array.of(format), body]));
}

/** Decodes a stored topology. Throws ManagerError with the code `corrupt` if it is damaged or has an unknown format. */
export function decodeTopology(bytes: Uint8Array): Topology {
  const corrupt = (why: string): ManagerError => new ManagerError("corrupt", `The stored topology ${why}`);
  const { payloads, isWhole } = readFrames(bytes);
  const [payload] = payloads;
  if (!isWhole || payload === undefined || payloads.length > 1) throw corrupt("fails its checksum.");
  const shape = FORMATS[(payload[0] ?? 0) - 1];
  if (shape === undefined) throw corrupt(`has format ${payload[0]}; this version reads formats 1 and 2.`);
  try {
    return decode(shape, payload.subarray(1));
  } catch (error) {
    throw error instanceof DecodeError ? corrupt(`is malformed: ${error.message}`) : error;
  }
}

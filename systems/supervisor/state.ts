/**
 * The scheduler's durable state. Its file is CRC-32 (4 bytes), format (1 byte) and JSON, and is replaced as a whole.
 */
import type { Host } from "../../sim/host.ts";
import { ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { type DiskHost, makeFolder, readFile, replaceFile } from "../kit/files.ts";
import type { Task } from "./driver.ts";

/** A task's role, which only advances in the order listed. Each role is stored before the matching command is sent. */
export type Role =
  /** The task is being added to the cluster, and is certainly not a voter. */
  | "learner"
  /** The task's promotion has been requested, so it may already be a voter. */
  | "promoting"
  /** The task is certainly a voter. */
  | "voter"
  /** The task is being removed from the cluster, and may still be a voter. */
  | "leaving"
  /** The task is no longer a member. Its data is kept until the cluster has its full size again. */
  | "retired"
  /** The task is being stopped, and its data deleted. */
  | "discarded";

export type TaskState = Task & {
  readonly role: Role;
  /** The task's etcd member id. Null until the cluster's member list has included the task. */
  readonly id: string | null;
  /** For the first task of a reseeded cluster, the number of the task whose data it starts from. Otherwise null. */
  readonly source: number | null;
  /** True for the first task of a reseeded cluster if its source's data certainly has every committed write. */
  readonly isLossless?: boolean;
  /** True once the task's agent has confirmed that the task is not running and never will. */
  readonly hasEnded: boolean;
};

export type State = {
  readonly generation: number;
  readonly lastNumber: number;
  /** True once any cluster has been healthy. From then on, an empty cluster must never replace it. */
  readonly isFounded: boolean;
  /** True while a reseed is stopping the current cluster's members, and has not yet chosen the seed of the next. */
  readonly isFencing: boolean;
  readonly tasks: readonly TaskState[];
};

/** Thrown if the scheduler cannot start with its options or its stored state. The message is meant for the operator. */
export class SupervisorError extends Error {
  override readonly name: string = "SupervisorError";
}

const PLACE = { folder: "/supervisor", name: "state" };
const FORMAT = 1;

/**
 * Reads the stored state without writing. A missing file yields an empty state if `mayBeMissing` is true. Rejects with
 * SupervisorError or DiskError.
 */
export async function readState(host: DiskHost, mayBeMissing: boolean): Promise<State> {
  const bytes = await readFile(host, `${PLACE.folder}/${PLACE.name}`);
  if (bytes === null && !mayBeMissing)
    throw new SupervisorError("The scheduler's state is missing. Without it, it could found a second cluster.");
  const empty = { generation: 0, lastNumber: 0, isFounded: false, isFencing: false, tasks: [] };
  return bytes === null ? empty : decodeState(bytes);
}

/** Reads the stored state at startup, and makes it durable. Rejects with SupervisorError or DiskError. */
export async function loadState(host: Host): Promise<State> {
  const state = await readState(host, host.boot.isClusterFirst);
  await makeFolder(host, PLACE.folder);
  // Save the state again, because the last boot may have ended before this version was durable.
  await saveState(host, state);
  return state;
}

export function saveState(host: Host, state: State): Promise<void> {
  const writer = new ByteWriter();
  writer.skip(CHECKSUM_BYTES);
  writer.byte(FORMAT);
  writer.raw(new TextEncoder().encode(JSON.stringify(state)));
  return replaceFile(host, PLACE, sealChecksum(writer.finish()));
}

function decodeState(bytes: Uint8Array): State {
  try {
    const reader = openChecksum(bytes);
    const format = reader.byte();
    if (format === FORMAT) return JSON.parse(new TextDecoder().decode(reader.raw(reader.remaining))) as State;
    throw new SupervisorError(`The scheduler's state has format ${format}; this version reads format ${FORMAT}.`);
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new SupervisorError("The scheduler's state is damaged: it does not match its checksum.");
  }
}

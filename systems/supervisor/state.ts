/** What the scheduler remembers across its boots. The file is CRC-32 (4) | format (1) | JSON, and is replaced whole. */
import type { Host } from "../../sim/host.ts";
import { ByteWriter } from "../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../kit/checksum.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { type DiskHost, makeFolder, readFile, replaceFile } from "../kit/files.ts";
import type { Task } from "./driver.ts";

/** A task only moves down this list. Each role is stored before the command that it announces is sent. */
export type Role =
  /** It is being added, and is certainly no voter. */
  | "learner"
  /** It may be a voter. */
  | "promoting"
  /** It is certainly a voter. */
  | "voter"
  /** It is being removed, and may still be a voter. */
  | "leaving"
  /** It is no member. Its data is kept until the cluster has its full size. */
  | "retired"
  /** It is being destroyed. */
  | "discarded";

export type TaskState = Task & {
  readonly role: Role;
  /** Null until the cluster has listed it. */
  readonly id: string | null;
  /** For a seed: the number of the task whose data it begins with. */
  readonly source: number | null;
  /** For a seed: that data certainly has every committed write. */
  readonly isLossless?: boolean;
  /** Its agent has confirmed that it does not run and never will. */
  readonly hasEnded: boolean;
};

export type State = {
  readonly generation: number;
  readonly lastNumber: number;
  /** A cluster has been healthy, so an empty one must never take its place. */
  readonly isFounded: boolean;
  /** The current cluster has been given up, and no seed is chosen yet. */
  readonly isFencing: boolean;
  readonly tasks: readonly TaskState[];
};

/** The scheduler cannot start with its options or its state. The message is for the operator. */
export class SupervisorError extends Error {
  override readonly name: string = "SupervisorError";
}

const PLACE = { folder: "/supervisor", name: "state" };
const FORMAT = 1;

/** Writes nothing. Rejects with SupervisorError or DiskError. */
export async function readState(host: DiskHost, mayBeMissing: boolean): Promise<State> {
  const bytes = await readFile(host, `${PLACE.folder}/${PLACE.name}`);
  if (bytes === null && !mayBeMissing)
    throw new SupervisorError("The scheduler's state is missing. Without it, it could found a second cluster.");
  const empty = { generation: 0, lastNumber: 0, isFounded: false, isFencing: false, tasks: [] };
  return bytes === null ? empty : decodeState(bytes);
}

/** Rejects as `readState` does. */
export async function loadState(host: Host): Promise<State> {
  const state = await readState(host, host.boot.isClusterFirst);
  await makeFolder(host, PLACE.folder);
  // The last boot may have ended before this version was durable.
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

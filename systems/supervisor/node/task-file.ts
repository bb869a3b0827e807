/**
 * The file in which the local driver records the tasks that have started. Its format is CRC-32 (4 bytes), then JSON.
 * The format version is stored with the data directory.
 */
import { StartError } from "../../../runtime/real/errors.ts";
import { concatenate } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, makeFolder, readFile, replaceFile } from "../../kit/files.ts";

/** The settings that are fixed when a supervisor's data directory is created. */
export type Layout = { readonly kind: "seedbed" | "etcd"; readonly size: number; readonly port: number };

export type RecordedTask = {
  readonly number: number;
  readonly agent: string;
  /** If the task's log ends before this index, it lacks some of the data that its cluster was started with. */
  readonly indexMin: number;
  /**
   * True if the task's log could not be read at some point. Its data is then never deleted, because it may be the
   * newest.
   */
  readonly wasUnreadable: boolean;
};

export type TaskFile = Layout & {
  /** A random id on the command line of each member, which identifies the processes that belong to this directory. */
  readonly id: string;
  /** The highest task number recorded so far. No task at or below it may start. */
  readonly highest: number;
  /** Tasks that were started or stopped, until they are destroyed. */
  readonly tasks: readonly RecordedTask[];
};

const PLACE = { folder: "/local", name: "tasks" };
/** The path of the task file, relative to the supervisor's data directory. */
export const TASK_FILE: string = `data${PLACE.folder}/${PLACE.name}`;

/**
 * Reads the task file, or returns null if it does not exist. Rejects with StartError if it is damaged, or DiskError.
 */
export async function readTaskFile(host: DiskHost, directory: string): Promise<TaskFile | null> {
  const bytes = await readFile(host, `${PLACE.folder}/${PLACE.name}`);
  if (bytes === null) return null;
  try {
    const reader = openChecksum(bytes);
    return JSON.parse(Buffer.from(reader.raw(reader.remaining)).toString()) as TaskFile;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new StartError("damaged", `The data directory ${directory} is damaged: ${TASK_FILE} has a wrong checksum.`);
  }
}

export async function writeTaskFile(host: DiskHost, file: TaskFile): Promise<void> {
  const bytes = concatenate([new Uint8Array(CHECKSUM_BYTES), Buffer.from(JSON.stringify(file))]);
  await makeFolder(host, PLACE.folder);
  await replaceFile(host, PLACE, sealChecksum(bytes));
}

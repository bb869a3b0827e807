/** The local driver's file: which tasks have begun. It is CRC-32 (4) | JSON; the data directory has the version. */
import { StartError } from "../../../runtime/real/errors.ts";
import { concatenate } from "../../kit/bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "../../kit/checksum.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { type DiskHost, makeFolder, readFile, replaceFile } from "../../kit/files.ts";

/** What a directory keeps from its first start. */
export type Layout = { readonly kind: "seedbed" | "etcd"; readonly size: number; readonly port: number };

export type Begun = {
  readonly number: number;
  readonly agent: string;
  /** A log that ends earlier lacks some of the data that its cluster was founded with. */
  readonly indexMin: number;
  /** Its data could not be ranked, so it is never deleted. */
  readonly wasUnreadable: boolean;
};

export type TaskFile = Layout & {
  /** Random. It marks the processes of this directory. */
  readonly id: string;
  /** No task up to this number may start. */
  readonly highest: number;
  /** Tasks that were started or stopped, until they are destroyed. */
  readonly tasks: readonly Begun[];
};

const PLACE = { folder: "/local", name: "tasks" };
/** Within the data directory. */
export const TASK_FILE: string = `data${PLACE.folder}/${PLACE.name}`;

/** Null if there is none. Rejects with StartError or DiskError. */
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

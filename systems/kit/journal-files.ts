/**
 * The files of a journal, and how a boot distinguishes disk damage from a write that a crash interrupted.
 *
 * A power loss can keep any sectors of an unsynced write, so intact records after a broken record do not prove damage.
 * A seal (a sync marker) does: it is a frame that is written only after a sync has completed, so all bytes before it
 * were durable. A snapshot is synced before it is renamed into place, and also ends with a seal.
 *
 * Format 1 has no seals. `openJournal` wrote it in release 0.6.0, with an empty record at the start of the snapshot,
 * and the libraries that keep a journal themselves, such as CRDT replicas, wrote it up to 0.11.0.
 */
import { getU32 } from "./bytes.ts";
import { type DiskHost, readFile } from "./files.ts";
import { FRAME_HEADER, frame, payloadAt } from "./frame.ts";

/**
 * The first record of a snapshot, which names its format. Payloads of up to `LABEL_BYTES_MAX` bytes that begin with "#"
 * are reserved for such control frames.
 */
export const FORMAT = "#format 2";

const NUMBER_SIGN = 0x23;
const LABEL_BYTES_MAX = 20;
/**
 * Limits the search for intact frames after damaged bytes: it checksums at most this multiple of the file's size.
 * Beyond that, it looks only for very short frames, such as sync markers, and for the frames that follow those.
 */
const SEARCH_FACTOR = 256;

/** The contents of a snapshot or journal file. */
export type JournalFile = {
  readonly name: string;
  /** The bytes of the file, or null if the file is missing. */
  readonly bytes: Uint8Array | null;
  /** All intact records, including those after damaged bytes. */
  readonly records: readonly { readonly offset: number; readonly payload: Uint8Array }[];
  /** The text that names the format, if the file begins with one. */
  readonly format: string | null;
  /** The length of the file's intact prefix: the offset of the first damaged frame, or the file's length. */
  readonly intactBytes: number;
  /** The offset at which the file's last seal (sync marker) ends, or 0. All bytes before that offset were synced. */
  readonly sealedBytes: number;
};

/**
 * The newest snapshot file and its journal file. Older files are not needed, because a snapshot is complete and synced
 * before it gets its final name.
 */
export type StoredPair = {
  readonly snapshot: JournalFile;
  readonly journal: JournalFile;
  readonly isSealed: boolean;
  /** True if the journal has bytes that are not part of its intact prefix. */
  readonly isTorn: boolean;
};

export const namesOf = (number: number): readonly [string, string] => [`snapshot-${number}`, `journal-${number}`];

/** Returns the distinct numbers of the snapshot and journal files among `names`, in ascending order. */
export function numbersOf(names: readonly string[]): number[] {
  const numbers = names.flatMap((name) => {
    const match = /^(?:snapshot|journal)-(\d+)$/.exec(name);
    return match === null ? [] : [Number(match[1])];
  });
  return [...new Set(numbers)].sort((a, b) => a - b);
}

export function hasJournal(names: readonly string[]): boolean {
  return names.some((name) => /^journal-\d+$/.test(name));
}

/**
 * Returns the seal, the frame that marks all earlier bytes of a file as synced. It contains the file's number, so that
 * a seal of a removed file, whose blocks a power loss may expose in a newer file, is not mistaken for that file's.
 */
export function sealOf(number: number): Uint8Array {
  return frame(new TextEncoder().encode(`#${number}`));
}

/** Returns the text of a control frame: a seal (sync marker) or the format's name. Returns null for a data record. */
export function labelOf(payload: Uint8Array): string | null {
  if (payload[0] !== NUMBER_SIGN || payload.length > LABEL_BYTES_MAX) return null;
  return String.fromCharCode(...payload);
}

/**
 * Reads the newest snapshot and journal among `names`, the files of `folder`. Returns null if there are none, and
 * throws if their format is newer than this release knows.
 */
export async function readPair(host: DiskHost, folder: string, names: readonly string[]): Promise<StoredPair | null> {
  const number = numbersOf(names).at(-1) ?? 0;
  if (number === 0) return null;
  const read = async (name: string): Promise<JournalFile> =>
    scan(name, number, await readFile(host, `${folder}/${name}`));
  const snapshot = await read(namesOf(number)[0]);
  const journal = await read(namesOf(number)[1]);
  const { format } = snapshot;
  if (format !== null && format !== FORMAT)
    throw new Error(`${folder} has ${format.slice(1)}, which needs a newer version of Seedbed.`);
  const isSealed = format !== null || snapshot.sealedBytes + journal.sealedBytes > 0;
  return { snapshot, journal, isSealed, isTorn: journal.intactBytes < (journal.bytes?.length ?? 0) };
}

/** Returns the payloads of the records that begin before `end`. */
export function recordsBefore({ records }: JournalFile, end: number): Uint8Array[] {
  return records.flatMap(({ offset, payload }) => (offset < end ? [payload] : []));
}

/** Finds all intact frames in a file, including frames after damaged bytes. */
function scan(name: string, number: number, bytes: Uint8Array | null): JournalFile {
  const records: JournalFile["records"][number][] = [];
  let format: string | null = null;
  let intactBytes = 0;
  let sealedBytes = 0;
  let lastEnd = 0;
  let searchBytesLeft = SEARCH_FACTOR * (bytes?.length ?? 0);
  for (let offset = 0; bytes !== null && offset + FRAME_HEADER <= bytes.length; ) {
    const length = getU32(bytes, offset);
    const end = offset + FRAME_HEADER + length;
    const isCostly = offset > lastEnd && length > LABEL_BYTES_MAX && end <= bytes.length;
    const payload = isCostly && length > searchBytesLeft ? null : payloadAt(bytes, offset);
    if (payload === null) {
      if (isCostly && length <= searchBytesLeft) searchBytesLeft -= length;
      offset += 1;
      continue;
    }
    const label = labelOf(payload);
    if (label === null && length > 0) records.push({ offset, payload });
    if (offset === 0 && label?.startsWith("#format")) format = label;
    if (offset === intactBytes) intactBytes = end;
    if (label === `#${number}`) sealedBytes = end;
    lastEnd = end;
    offset = end;
  }
  return { name, bytes, records, format, intactBytes, sealedBytes };
}

/**
 * Handles a journal whose files are damaged or have vanished at boot. A damaged file is never erased. If the journal
 * has the only copy of its records, the boot is refused until an operator accepts the loss.
 */
import type { Host } from "../../sim/host.ts";
import { DecodeError } from "./decode-error.ts";
import { type DiskHost, listFolder, readFile, replaceFile } from "./files.ts";
import {
  hasJournal,
  type JournalFile,
  namesOf,
  numbersOf,
  readPair,
  sealOf,
  recordsBefore,
  type StoredPair,
} from "./journal-files.ts";

/** The options that decide whether a journal may be opened although its files are damaged or have vanished. */
export type Protection = {
  /** True if other nodes have copies of the records, so that this one can recover what it has lost. */
  readonly hasPeers: boolean;
  /** True if the operator accepts a loss of records. */
  readonly skipsDamage: boolean;
  /**
   * True for the journals of `openJournal`. Their snapshot file is never empty in any format, so an empty one counts as
   * damaged.
   */
  readonly isJson?: boolean;
};

/** Thrown if the only copy of some data is damaged or has vanished. `problem` names the files, without any advice. */
export class DataLossError extends Error {
  readonly problem: string;

  constructor(problem: string) {
    super(
      `${problem}, which a crash cannot explain. This is the only copy of the data, and the files are unchanged. ` +
        `Restore a backup, or start once with skipsDamage: true to go on with the intact records.`,
    );
    this.name = "DataLossError";
    this.problem = problem;
  }
}

export type Loaded = {
  /** The number of records that were loaded. */
  readonly count: number;
  /** The stored files, if both exist, are sealed and have lost no record, so that a boot may append to them. */
  readonly intact: StoredPair | null;
};

type Inspection = { readonly pair: StoredPair | null; readonly damaged: readonly JournalFile[] };

/** Checks a journal as a boot does, without changing it. Rejects with DataLossError if the boot would be refused. */
export async function verifyJournal(host: DiskHost, folder: string, protection: Protection): Promise<void> {
  await inspect(host, folder, (await listFolder(host.disk, folder)) ?? [], protection);
}

/**
 * Passes the intact records of a journal to `absorb`. If part of a file cannot be loaded, the
 * file is copied to `NAME.damaged`, unless that part is only an unfinished write. Rejects with DataLossError if
 * `protection` does not allow the loss.
 */
export async function loadProtected(
  host: Host,
  names: readonly string[],
  journal: { readonly folder: string; readonly name: string; absorb(record: Uint8Array): boolean },
  protection: Protection,
): Promise<Loaded> {
  const { folder } = journal;
  const warn = (problem: string, rest = ""): void =>
    host.log(`${problem}, so records may be lost.${rest}`, undefined, "warn");
  const { pair, damaged } = await inspect(host, folder, names, protection);
  if (pair === null) {
    if (host.disk.markers?.has(folder)) warn(vanished(folder));
    return { count: 0, intact: null };
  }
  if (pair.isTorn || damaged.length > 0) host.mark(`${journal.name}.torn-file`);
  // A broken end of the journal is logged below only if it is longer than a seal (sync marker). The last seal is not
  // synced itself, so a power loss often tears it, which loses no record.
  const sealBytes = sealOf(numbersOf(names).at(-1)!).length;
  let count = 0;
  let isIntact = pair.isSealed && pair.journal.bytes !== null;
  for (const file of [pair.snapshot, pair.journal]) {
    const isDamaged = damaged.includes(file);
    // After a journal's last sync marker, load records only up to the first broken one, which may be a torn write.
    const hasTail = file === pair.journal && pair.isSealed;
    const loaded = recordsBefore(file, hasTail ? Math.max(file.intactBytes, file.sealedBytes) : Infinity);
    const skipped = loaded.filter((record) => !absorbs(journal, record, isDamaged)).length;
    count += loaded.length;
    if (skipped > 0) host.mark(`${journal.name}.journal-gap`);
    // Format 1 has no sync markers, so a broken end of its journal may be either a torn write or disk damage.
    const isInDoubt = file === pair.journal && pair.isTorn && !pair.isSealed;
    if (isDamaged || isInDoubt || skipped > 0) {
      isIntact = false;
      const copy =
        file.bytes === null ? "" : ` A copy is kept as ${await setAside(host, folder, file.name, file.bytes)}.`;
      warn(isDamaged || isInDoubt ? describe(folder, file) : `${folder}/${file.name} depends on missing records`, copy);
    } else if (file === pair.journal && (file.bytes?.length ?? 0) - file.intactBytes > sealBytes)
      host.log(`${folder}/${file.name} ends with an unfinished write, which is discarded.`);
  }
  // If a crash left an older snapshot and journal behind, keep them too. They may have the damaged records intact.
  for (const name of damaged.length === 0 ? [] : numbersOf(names).slice(0, -1).flatMap(namesOf)) {
    const bytes = await readFile(host, `${folder}/${name}`);
    if (bytes !== null && bytes.length > 0) await setAside(host, folder, name, bytes);
  }
  return { count, intact: isIntact ? pair : null };
}

async function inspect(
  host: DiskHost,
  folder: string,
  names: readonly string[],
  protection: Protection,
): Promise<Inspection> {
  const pair = await readPair(host, folder, names);
  const damaged = pair === null ? [] : damagedOf(pair, names, protection);
  const hasVanished = pair === null && host.disk.markers?.has(folder) === true;
  const problems = hasVanished ? [vanished(folder)] : damaged.map((file) => describe(folder, file));
  if (problems.length > 0 && !protection.hasPeers && !protection.skipsDamage)
    throw new DataLossError(problems.join(", and "));
  return { pair, damaged };
}

/** Returns the files that are damaged in a way that a crash cannot explain. */
function damagedOf(pair: StoredPair, names: readonly string[], { isJson = false }: Protection): JournalFile[] {
  const { snapshot, journal, isSealed } = pair;
  const wholeBytes = isSealed ? Math.min(snapshot.intactBytes, snapshot.sealedBytes) : snapshot.intactBytes;
  const isSnapshotWhole = wholeBytes === snapshot.bytes?.length && (wholeBytes > 0 || !(isSealed || isJson));
  // Determine how much of the journal was synced, and must therefore be intact. Format 1 has no sync markers, so assume
  // there that everything before the last intact record was synced.
  const syncedBytes = isSealed ? journal.sealedBytes : (journal.records.at(-1)?.offset ?? 0);
  const isJournalWhole = journal.intactBytes >= syncedBytes && (hasJournal(names) || !isSealed);
  return [...(isSnapshotWhole ? [] : [snapshot]), ...(isJournalWhole ? [] : [journal])];
}

/**
 * Passes a record to `journal.absorb`, and returns its result. Returns false instead of throwing if a damaged file's
 * record cannot be decoded, because a misdirected write may have put intact frames of another file there.
 */
function absorbs(journal: { absorb(record: Uint8Array): boolean }, record: Uint8Array, isDamaged: boolean): boolean {
  try {
    return journal.absorb(record);
  } catch (error) {
    if (isDamaged && error instanceof DecodeError) return false;
    throw error;
  }
}

/** Copies a file to `NAME.damaged`, or `NAME.damaged-2` and so on if that name is taken. Returns the name. */
async function setAside(host: DiskHost, folder: string, original: string, bytes: Uint8Array): Promise<string> {
  for (let number = 1; ; number++) {
    const name = `${original}.damaged${number === 1 ? "" : `-${number}`}`;
    const copy = await readFile(host, `${folder}/${name}`);
    if (copy === null) await replaceFile(host, { folder, name }, bytes);
    if (copy === null || (copy.length === bytes.length && copy.every((byte, i) => byte === bytes[i]))) return name;
  }
}

function describe(folder: string, { name, bytes, intactBytes }: JournalFile): string {
  return `${folder}/${name} is ${bytes === null ? "missing" : `damaged at byte ${intactBytes}`}`;
}

function vanished(folder: string): string {
  return `${folder} has lost all its files`;
}

/**
 * The file format of `openJournal`, which distinguishes disk damage from a write that a crash interrupted.
 *
 * A power loss can keep any sectors of an unsynced write, so intact records after a broken record do not prove damage.
 * A seal does: it is a frame that is written only after a sync has completed, so all bytes before it were durable. A
 * snapshot is synced before it is renamed into place, and also ends with a seal. Format 1, from release 0.6.0, begins
 * with an empty record and has no seals.
 */
import type { Host } from "../../sim/host.ts";
import { getU32 } from "./bytes.ts";
import { readFile, replaceFile } from "./files.ts";
import { FRAME_HEADER, frame, payloadAt } from "./frame.ts";
import { hasJournal, namesOf, numbersOf } from "./journal.ts";

/**
 * The first record of a snapshot, which names the format. No JSON text begins with "#", so release 0.6.0 rejects such a
 * file.
 */
export const FORMAT = "#format 2";

/**
 * Returns the seal, the frame that marks all earlier bytes of a file as synced. It contains the file's number, because
 * a power loss may expose blocks of a removed file.
 */
export function sealOf(number: number): Uint8Array {
  return frame(new TextEncoder().encode(`#${number}`));
}

type Frame = { readonly offset: number; readonly text: string };
type Contents = {
  readonly name: string;
  /** The contents of the file, or null if the file is missing. */
  readonly bytes: Uint8Array | null;
  readonly frames: readonly Frame[];
  /** The length of the file's intact prefix: the offset of the first damaged frame, or the file's length. */
  readonly intactBytes: number;
  /** The offset at which the file's last seal ends, or 0 if it has none. All bytes before it were synced. */
  readonly sealedBytes: number;
};

/**
 * Loads the stored records as JSON texts. Unless `skipsDamage` is set, it rejects if a file is damaged, and leaves the
 * files unchanged.
 */
export async function loadSealed(
  host: Host,
  names: readonly string[],
  { folder, skipsDamage }: { readonly folder: string; readonly skipsDamage: boolean },
): Promise<string[]> {
  // Load only the newest pair of files. Older pairs are obsolete, and will be removed.
  const number = numbersOf(names).at(-1) ?? 0;
  if (number === 0) return [];
  const read = async (name: string): Promise<Contents> => scan(name, number, await readFile(host, `${folder}/${name}`));
  const snapshot = await read(namesOf(number)[0]);
  const journal = await read(namesOf(number)[1]);
  const format = snapshot.intactBytes > 0 ? snapshot.frames[0]!.text : FORMAT;
  if (format !== FORMAT && format.startsWith("#format"))
    throw new Error(`openJournal(): ${folder} has ${format.slice(1)}, which needs a newer version of Seedbed.`);
  const isOld = format === "";
  const wholeBytes = isOld ? snapshot.intactBytes : Math.min(snapshot.intactBytes, snapshot.sealedBytes);
  const isTorn = journal.intactBytes < (journal.bytes?.length ?? 0);
  const hasNoJournal = !hasJournal(names);
  const damage = [
    ...(wholeBytes > 0 && wholeBytes === snapshot.bytes?.length ? [] : [snapshot]),
    ...(journal.intactBytes < journal.sealedBytes || (hasNoJournal && !isOld) ? [journal] : []),
  ];
  const describe = ({ name, bytes, intactBytes }: Contents): string =>
    `${folder}/${name} is ${bytes === null ? "missing" : `damaged at byte ${intactBytes}`}`;
  if (damage.length > 0 && !skipsDamage)
    throw new Error(
      `openJournal(): ${damage.map(describe).join(", and ")}, which a crash cannot explain. The files are unchanged. ` +
        "Replace the folder with a backup, or open it once with skipsDamage: true to go on with the intact records.",
    );
  if (isTorn) host.mark(`${folder.slice(1)}.torn-file`);
  // The old format has no seals, so a torn or missing journal may be due to a crash or to damage. Warn in either case.
  if (isOld && (isTorn || hasNoJournal) && !damage.includes(journal)) damage.push(journal);
  if (isTorn && !damage.includes(journal))
    host.log(`${folder}/${journal.name} ends with an unfinished write, which is discarded.`);
  for (const file of damage) {
    const name = `${file.name}.damaged`;
    if (file.bytes !== null) await replaceFile(host, { folder, name }, file.bytes);
    const kept = file.bytes === null ? "" : ` A copy is kept as ${name}.`;
    host.log(`${describe(file)}, so records may be lost.${kept}`, undefined, "warn");
  }
  const durable = journal.frames.filter(({ offset }) => offset < Math.max(journal.intactBytes, journal.sealedBytes));
  return [...snapshot.frames, ...durable].map(({ text }) => text).filter((text) => text !== "" && text[0] !== "#");
}

/** Finds all intact frames in a file, including frames after damaged bytes. */
function scan(name: string, number: number, bytes: Uint8Array | null): Contents {
  const frames: Frame[] = [];
  const decoder = new TextDecoder();
  let intactBytes = 0;
  let sealedBytes = 0;
  for (let offset = 0; bytes !== null && offset + FRAME_HEADER <= bytes.length; ) {
    const end = offset + FRAME_HEADER + getU32(bytes, offset);
    // Skip a candidate frame that contains a zero byte, which JSON never has. Otherwise, searching damaged data would
    // compute a long checksum at many offsets.
    const isText = end <= bytes.length && !bytes.subarray(offset + FRAME_HEADER, end).includes(0);
    const payload = isText ? payloadAt(bytes, offset) : null;
    if (payload !== null) {
      const text = decoder.decode(payload);
      frames.push({ offset, text });
      if (offset === intactBytes) intactBytes = end;
      if (text === `#${number}`) sealedBytes = end;
    }
    offset = payload === null ? offset + 1 : end;
  }
  return { name, bytes, frames, intactBytes, sealedBytes };
}

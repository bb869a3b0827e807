/**
 * Reads a replica's durable data directly from its disk files, so that a monitor can compare it with the replica's
 * claims.
 *
 * It processes the journal's files as a boot would, but needs neither the replica nor the CRDT type, because each
 * record lists the updates that it contains.
 */
import { FRAME_HEADER, readFrames } from "../../kit/frame.ts";
import { labelOf, namesOf, numbersOf } from "../../kit/journal-files.ts";
import { Clock } from "../causal/clock.ts";
import { equalBytes } from "../../kit/bytes.ts";
import { isGap } from "./hold-back.ts";
import { hash64 } from "./observation.ts";
import { decodeRecord, JOURNAL, raise, type StoreRecord } from "./record.ts";

export type DurableFile = { readonly path: string; readonly bytes: Uint8Array };

/**
 * A full CRDT state stored on disk, with its version vector. `stateHash` is computed as in `ReplicaRecord`, so the two
 * can be compared.
 */
export type DurableState = {
  readonly key: string;
  readonly seen: Clock;
  readonly stateHash: string;
  readonly bytes: Uint8Array;
};

export type DurableImage = {
  /** For each object key, the version vector of the updates that a boot would recover. */
  readonly seen: ReadonlyMap<string, Clock>;
  readonly states: readonly DurableState[];
};

/** A journal file that has been read. `bytes` is its content up to the end of the last complete frame. */
type ReadFile = { readonly path: string; bytes: Uint8Array };

const NO_BYTES = new Uint8Array(0);

/**
 * Reads the same disk repeatedly, and parses only what is new. If the last file has grown and all earlier bytes are
 * unchanged, it continues where it stopped. Otherwise it starts over.
 */
export class DurableImageReader {
  #paths: readonly string[] = [];
  /** The journal's files, in the order in which a boot loads them. */
  #files: readonly ReadFile[] = [];
  #seen: Map<string, Clock> = new Map();
  #states: DurableState[] = [];

  /**
   * Returns the updates and states that a boot would recover from `files`, the durable files of the replica's folder.
   * The result is valid until the next call.
   */
  read(files: readonly DurableFile[]): DurableImage {
    if (!this.#isContinuedBy(files)) this.#startOver(files.map(({ path }) => path));
    for (const file of this.#files) this.#readRest(file, bytesOf(files, file.path));
    return { seen: this.#seen, states: this.#states };
  }

  #isContinuedBy(files: readonly DurableFile[]): boolean {
    if (files.length !== this.#paths.length || files.some(({ path }, i) => path !== this.#paths[i])) return false;
    return this.#files.every(({ path, bytes }, i) => {
      const now = bytesOf(files, path);
      return equalBytes(i === this.#files.length - 1 ? now.subarray(0, bytes.length) : now, bytes);
    });
  }

  #startOver(paths: readonly string[]): void {
    const numbers = numbersOf(paths.map((path) => path.slice(path.lastIndexOf("/") + 1)));
    const names = numbers.slice(-1).flatMap(namesOf);
    this.#paths = paths;
    this.#files = names.map((name) => ({ path: `${JOURNAL.folder}/${name}`, bytes: NO_BYTES }));
    this.#seen = new Map();
    this.#states = [];
  }

  #readRest(file: ReadFile, bytes: Uint8Array): void {
    let end = file.bytes.length;
    if (end === bytes.length) return;
    for (const payload of readFrames(bytes.subarray(end)).payloads) {
      end += FRAME_HEADER + payload.length;
      if (labelOf(payload) !== null) continue;
      const record = decodeRecord(payload);
      if (addRecord(this.#seen, record) && record.kind === "state")
        this.#states.push({ key: record.key, seen: record.seen, stateHash: hash64(record.bytes), bytes: record.bytes });
    }
    file.bytes = bytes.subarray(0, end);
  }
}

function bytesOf(files: readonly DurableFile[], path: string): Uint8Array {
  return files.find((file) => file.path === path)?.bytes ?? NO_BYTES;
}

/**
 * Adds a record's updates to its object's version vector. Returns false if the record depends on missing updates, in
 * which case a boot skips it.
 */
function addRecord(all: Map<string, Clock>, record: StoreRecord): boolean {
  const key = record.kind === "operation" ? "" : record.key;
  const seen = all.get(key) ?? new Clock();
  all.set(key, seen);
  if (isGap(record, seen)) return false;
  raise(seen, record);
  return true;
}

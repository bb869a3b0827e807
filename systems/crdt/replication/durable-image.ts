/**
 * What the disk of a replica holds durably, read from outside of it: what a monitor compares with what the replica
 * says.
 *
 * It follows the journal's files as a boot would, but asks nothing of the replica and knows no type: a record says
 * which updates it brings.
 */
import { FRAME_HEADER, readFrames } from "../../kit/frame.ts";
import { namesToLoad } from "../../kit/journal.ts";
import { Clock } from "../causal/clock.ts";
import { equalBytes } from "../crdt.ts";
import { isGap } from "./hold-back.ts";
import { hash64 } from "./observation.ts";
import { decodeRecord, JOURNAL, raise, type StoreRecord } from "./record.ts";

export type DurableFile = { readonly path: string; readonly bytes: Uint8Array };

/** A whole state on the disk; `stateHash` as in observations. */
export type DurableState = {
  readonly key: string;
  readonly seen: Clock;
  readonly stateHash: string;
  readonly bytes: Uint8Array;
};

export type DurableImage = {
  /** The updates of each object that a boot would find. */
  readonly seen: ReadonlyMap<string, Clock>;
  readonly states: readonly DurableState[];
};

/** A file as far as it has whole frames. `hasGap`: a boot would give up the rest. */
type ReadFile = { readonly path: string; bytes: Uint8Array; hasGap: boolean };

const NO_BYTES = new Uint8Array(0);

/**
 * Reads one disk again and again. It compares all bytes with those that it has read before. If only the last file has
 * grown, it continues there, and otherwise it starts over.
 */
export class DurableImageReader {
  #paths: readonly string[] = [];
  /** In the order in which a boot loads them. */
  #files: readonly ReadFile[] = [];
  #seen: Map<string, Clock> = new Map();
  #states: DurableState[] = [];

  /** `files`: all durable files of the host. The image is valid until the next call. */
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
    const names = namesToLoad(paths.map((path) => path.slice(path.lastIndexOf("/") + 1)));
    this.#paths = paths;
    this.#files = names.map((name) => ({ path: `${JOURNAL.folder}/${name}`, bytes: NO_BYTES, hasGap: false }));
    this.#seen = new Map();
    this.#states = [];
  }

  #readRest(file: ReadFile, bytes: Uint8Array): void {
    let end = file.bytes.length;
    if (end === bytes.length) return;
    for (const payload of readFrames(bytes.subarray(end)).payloads) {
      const record = decodeRecord(payload);
      end += FRAME_HEADER + payload.length;
      file.hasGap ||= !bringIn(this.#seen, record);
      if (!file.hasGap && record.kind === "state")
        this.#states.push({ key: record.key, seen: record.seen, stateHash: hash64(record.bytes), bytes: record.bytes });
    }
    file.bytes = bytes.subarray(0, end);
  }
}

function bytesOf(files: readonly DurableFile[], path: string): Uint8Array {
  return files.find((file) => file.path === path)?.bytes ?? NO_BYTES;
}

/** False: it cannot follow what came before, and a boot gives up the rest of its file. */
function bringIn(all: Map<string, Clock>, record: StoreRecord): boolean {
  const key = record.kind === "operation" ? "" : record.key;
  const seen = all.get(key) ?? new Clock();
  all.set(key, seen);
  if (isGap(record, seen)) return false;
  raise(seen, record);
  return true;
}

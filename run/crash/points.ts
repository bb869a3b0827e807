/**
 * Enumerates and replays the crash points of a recorded boot: one before its first disk change or progress note, and
 * one after each.
 */
import { type Contents, type CrashState, CrashStates, type Fates, KEPT } from "../../sim/disk/crash-states.ts";
import type { FileData } from "../../sim/disk/file-data.ts";
import { FileSystem } from "../../sim/disk/file-system.ts";
import { Replay } from "../../sim/disk/replay.ts";
import type { PlainData } from "../../sim/host.ts";
import type { Entry, Recording, Start } from "./boot.ts";

/**
 * A crash after the first `position` entries of a recording. `fates` says which unsynced data a power loss keeps, loses
 * or tears; null means a kill.
 */
export type CrashChoice = { readonly recording: Recording; readonly position: number; readonly fates: Fates | null };

const DOWNTIME_US = 1_000_000;

/**
 * True unless the entry only sets a file time or preinstalls a folder. Those changes are recorded, but no crash affects
 * them.
 */
export function isOperation({ verb }: Entry): boolean {
  return verb !== "touch" && verb !== "install";
}

export function crashPositions({ entries }: Recording): number[] {
  return [...entries.flatMap((entry, i) => (isOperation(entry) ? [i] : [])), entries.length];
}

/** A cursor that replays a recorded boot, forward only, and gives the possible crash states at its position. */
export class CrashPoint {
  readonly recording: Recording;
  readonly replay: Replay;
  readonly notes: PlainData[];
  readonly #clean: Map<FileData, Contents> = new Map();
  readonly #onApplied: ((entry: Entry, replay: Replay) => void) | undefined;
  #position = 0;
  #states: CrashStates | null = null;

  /** `onApplied` is called for each replayed entry, including those that the boot inherited in `recording.start`. */
  constructor(recording: Recording, sectorBytes: number, onApplied?: (entry: Entry, replay: Replay) => void) {
    const { image, entries, notes } = recording.start;
    this.recording = recording;
    this.replay = new Replay(new FileSystem({ mark: () => {} }, sectorBytes, () => Number.POSITIVE_INFINITY), image);
    this.notes = [...notes];
    this.#onApplied = onApplied;
    for (const entry of entries) this.#apply(entry);
  }

  get position(): number {
    return this.#position;
  }

  get states(): CrashStates {
    this.#states ??= new CrashStates(this.replay.files, this.#clean);
    return this.#states;
  }

  moveTo(position: number): this {
    for (; this.#position < position; this.#position++) {
      const entry = this.recording.entries[this.#position]!;
      if (entry.verb === "note") this.notes.push(entry.note);
      this.#apply(entry);
    }
    return this;
  }

  /** Returns the disk state that a program sees after a crash here. Null `fates` means a kill, which loses nothing. */
  state(fates: Fates | null): CrashState {
    return this.states.state(fates ?? this.states.unsynced.map(() => KEPT));
  }

  /**
   * Returns the state in which the next boot starts after a crash here. After a kill, unsynced data remains unsynced.
   */
  startAfter(fates: Fates | null, state: CrashState = this.state(fates)): Start {
    const { start, entries, endUs } = this.recording;
    const disk =
      fates === null && this.states.unsynced.length > 0
        ? { image: start.image, entries: [...start.entries, ...entries.slice(0, this.#position)] }
        : { image: state.image, entries: [] };
    return { ...disk, notes: [...this.notes], incarnation: start.incarnation + 1, epochUs: endUs + DOWNTIME_US };
  }

  #apply(entry: Entry): void {
    if (entry.verb !== "note") {
      this.replay.apply(entry);
      this.#states = null;
      const node = entry.verb === "write" || entry.verb === "truncate" ? this.replay.nodes[entry.node] : undefined;
      if (node?.isDirectory === false) this.#clean.delete(node.data);
    }
    this.#onApplied?.(entry, this.replay);
  }
}

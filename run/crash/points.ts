/** The crash points of a recorded boot: one before its first change or note, and one after each. */
import { type Contents, type CrashState, CrashStates, type Fates, KEPT } from "../../sim/disk/crash-states.ts";
import type { FileData } from "../../sim/disk/file-data.ts";
import { FileSystem } from "../../sim/disk/file-system.ts";
import { Replay } from "../../sim/disk/replay.ts";
import type { PlainData } from "../../sim/host.ts";
import type { Entry, Recording, Start } from "./boot.ts";

/** A crash after `position` entries of a recording. Without fates it is a kill. */
export type CrashChoice = { readonly recording: Recording; readonly position: number; readonly fates: Fates | null };

const DOWNTIME_US = 1_000_000;

/** File times and preinstalled folders are recorded, but no crash affects them. */
export function isOperation({ verb }: Entry): boolean {
  return verb !== "touch" && verb !== "install";
}

export function crashPositions({ entries }: Recording): number[] {
  return [...entries.flatMap((entry, i) => (isOperation(entry) ? [i] : [])), entries.length];
}

/** Replays a recording, forward only. */
export class CrashPoint {
  readonly recording: Recording;
  readonly replay: Replay;
  readonly notes: PlainData[];
  readonly #clean: Map<FileData, Contents> = new Map();
  readonly #onApplied: ((entry: Entry, replay: Replay) => void) | undefined;
  #position = 0;
  #states: CrashStates | null = null;

  /** `onApplied` is called for the entries of the start too. */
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

  /** What a program can read after this crash. A kill loses nothing. */
  state(fates: Fates | null): CrashState {
    return this.states.state(fates ?? this.states.unsynced.map(() => KEPT));
  }

  /** The start of the next boot. After a kill, what is unsynced stays so. */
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

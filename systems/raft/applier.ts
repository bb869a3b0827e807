/**
 * Applies committed entries to a state machine in order. It makes one call at a time, and waits for asynchronous calls.
 */
import type { Host } from "../../sim/host.ts";
import { Chunks } from "./chunks.ts";
import type { Configuration } from "./configuration.ts";
import type { RaftCore } from "./core.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Entry, Snapshot } from "./message.ts";
import { nextAppliedHash } from "./observation.ts";
import { FiledData } from "./snapshot-data.ts";
import { decodeImage, encodeImage, HEAD_BYTES_MAX, type Image } from "./snapshot-image.ts";
import type { MemoryMachine, PiecewiseMachine } from "./state-machine.ts";
import { isDurable, markerOf } from "./stored-state.ts";

/**
 * A snapshot of an in-memory state machine that is being encoded. `appliedBytes` is the total size of the entries that
 * were applied between the node's start and the snapshot's index.
 */
export type Capture = {
  readonly index: number;
  readonly term: number;
  readonly appliedBytes: number;
  /** Returns the next piece of the snapshot's data, or null after the last. It may throw UnstorableStateError. */
  nextPiece(): Uint8Array | null;
};

export class Applier {
  // The index of the last applied entry. Invariant: all calls up to it have completed, and `#term` and `#hash` belong
  // to it.
  #index = 0;
  #term = 0;
  #hash = 0;
  /** The total size of the entries that were applied since this node started. */
  #bytes = 0;
  readonly #host: Pick<Host, "timers" | "mark">;
  readonly #stateMachine: MemoryMachine | DurableMachine;
  #inFlight: Promise<void> | null = null;
  /** True while a snapshot is being encoded from the live state. No entry may be applied during that time. */
  #isCapturing = false;
  #isRestoring = false;
  #isInCall = false;

  constructor(host: Pick<Host, "timers" | "mark">, stateMachine: MemoryMachine | DurableMachine) {
    this.#host = host;
    this.#stateMachine = stateMachine;
  }

  get index(): number {
    return this.#index;
  }
  get term(): number {
    return this.#term;
  }
  get hash(): number {
    return this.#hash;
  }
  get bytes(): number {
    return this.#bytes;
  }
  get isBusy(): boolean {
    return this.#inFlight !== null;
  }
  /** True during a synchronous call that encodes or restores the state machine. Its state may then be incomplete. */
  get isInCall(): boolean {
    return this.#isInCall;
  }

  /**
   * Applies committed entries until none is left or a call returns a promise. `onLate` is called when that promise has
   * resolved, so that the caller can continue. An entry counts as applied only after `apply` has returned, so the
   * caller must not call this again from inside `apply`.
   */
  advance({ commit, log }: Pick<RaftCore, "commit" | "log">, onLate: () => void, isPaused?: () => boolean): void {
    if (this.#isHalted() || this.#isCapturing || this.#isRestoring) return;
    while (this.#index < commit && this.#inFlight === null && isPaused?.() !== true) {
      const entry = log.at(this.#index + 1);
      const isCommand = entry.data.length > 0 && entry.isConfiguration !== true;
      if (isCommand && "defers" in this.#stateMachine && this.#stateMachine.defers?.(entry) === true) return;
      const result = isCommand ? this.#stateMachine.apply(entry) : 0;
      if (this.#isHalted()) return;
      if (typeof result === "number") this.#count(entry, result);
      else this.#inFlight = this.#await(entry, result, onLate);
    }
  }

  #isHalted(): boolean {
    return "isHalted" in this.#stateMachine && this.#stateMachine.isHalted === true;
  }

  async #await(entry: Entry, result: Promise<number>, onLate: () => void): Promise<void> {
    this.#count(entry, await result);
    this.#inFlight = null;
    onLate();
  }

  #count(entry: Entry, resultHash: number): void {
    this.#hash = nextAppliedHash(this.#hash, entry, resultHash);
    this.#bytes += entry.data.length;
    this.#index = entry.index;
    this.#term = entry.term;
  }

  /** Returns a snapshot with only the metadata, for a DurableMachine. No `apply` may be in progress. */
  marker(core: Pick<RaftCore, "configurationAt">): Snapshot {
    const head = { appliedHash: this.#hash, configuration: core.configurationAt(this.#index) };
    return markerOf({ index: this.#index, term: this.#term }, head);
  }

  /**
   * Begins a snapshot of an in-memory state machine, after any `apply` in progress. Unless the machine has
   * `appliesDuringSnapshot`, no entry is applied until `endCapture`. The caller must call `endCapture` even if this
   * rejects.
   */
  async capture(core: Pick<RaftCore, "configurationAt">, pieceBytes: number): Promise<Capture> {
    const machine = this.#stateMachine as MemoryMachine;
    const isPiecewise = "snapshotPieces" in machine;
    this.#isCapturing = true;
    if (this.#inFlight !== null) await this.#inFlight;
    const state = isPiecewise
      ? this.#call(() => machine.snapshotPieces(pieceBytes))
      : await this.#call(() => machine.snapshot());
    this.#isCapturing = isPiecewise && !machine.appliesDuringSnapshot;
    const head = encodeImage({ appliedHash: this.#hash, configuration: core.configurationAt(this.#index), state: [] });
    const unread = [...head.parts];
    const pieces = state[Symbol.iterator]();
    const nextPiece = (): Uint8Array | null => unread.shift() ?? this.#call(() => pieces.next()).value ?? null;
    return { index: this.#index, term: this.#term, appliedBytes: this.#bytes, nextPiece };
  }

  endCapture(): void {
    this.#isCapturing = false;
  }

  /**
   * Restores the state machine from a snapshot whose data is `blocks`, and resolves with the configuration at the
   * snapshot's index. For a DurableMachine, it calls `install` to load the state.
   */
  async restore(
    snapshot: Snapshot,
    blocks: AsyncIterable<Uint8Array>,
    install?: () => Promise<void>,
  ): Promise<Configuration> {
    const machine = this.#stateMachine;
    if (snapshot.isMarker === true && !isDurable(machine))
      throw new Error("This log continues a state that is stored on disk. A state machine in memory cannot use it.");
    this.#isRestoring = true;
    await this.#inFlight;
    let image: Image;
    if ("restorePieces" in machine) image = await this.#restorePieces(machine, snapshot, blocks);
    else {
      const parts: Uint8Array[] = [];
      for await (const block of blocks) parts.push(block);
      image = decodeImage(new Chunks(parts));
      await this.#call(() => (isDurable(machine) ? install?.() : machine.restore(image.state)));
    }
    // Move to the snapshot's index before applying resumes. Otherwise, a message or timer in between would apply
    // entries that the restored state already includes.
    this.#index = snapshot.index;
    this.#term = snapshot.term;
    this.#hash = image.appliedHash;
    this.#isRestoring = false;
    return image.configuration;
  }

  /**
   * Passes a snapshot's blocks to the state machine's decoder. If they come from a file, it yields after each block.
   */
  async #restorePieces(
    machine: PiecewiseMachine,
    { data }: Snapshot,
    blocks: AsyncIterable<Uint8Array>,
  ): Promise<Image> {
    const decoding = machine.restorePieces();
    const feed = (piece: Uint8Array | null): boolean => this.#call(() => decoding.next(piece)).done === true;
    const pause = async (): Promise<void> => {
      if (!(data instanceof FiledData)) return;
      this.#host.mark("raft.restore-slice");
      await this.#host.timers.sleep(0);
    };
    let head = new Chunks([]);
    let image: Image | undefined;
    feed(null); // The first step only runs up to the first `yield`.
    for await (const block of blocks) {
      if (image !== undefined) feed(block);
      else {
        head = new Chunks([...head.parts, block]);
        if (head.length < Math.min(data.length, HEAD_BYTES_MAX)) continue;
        image = decodeImage(head);
        for (const part of image.state) feed(part);
      }
      await pause();
    }
    while (!feed(null)) await pause();
    return image!; // The last block, if no earlier one, has set `image`.
  }

  #call<T>(method: () => T): T {
    this.#isInCall = true;
    try {
      return method();
    } finally {
      this.#isInCall = false;
    }
  }
}

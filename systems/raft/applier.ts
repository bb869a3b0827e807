/**
 * Applies committed entries to a state machine in order. It makes one call at a time, and waits for asynchronous calls.
 */
import type { Configuration } from "./configuration.ts";
import type { RaftCore } from "./core.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Entry, Snapshot } from "./message.ts";
import { nextAppliedHash } from "./observation.ts";
import { decodeImage, encodeImage } from "./snapshot-image.ts";
import type { StateMachine } from "./state-machine.ts";
import { isDurable } from "./stored-state.ts";

export class Applier {
  // The index of the last applied entry. Invariant: all calls up to it have completed, and `#term` and `#hash` belong
  // to it.
  #index = 0;
  #term = 0;
  #hash = 0;
  /** The total size of the entries that were applied since this node started. */
  #bytes = 0;
  readonly #stateMachine: StateMachine | DurableMachine;
  #inFlight: Promise<void> | null = null;
  #isHeld = false;
  #isInCall = false;

  constructor(stateMachine: StateMachine | DurableMachine) {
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
  /** True while the state machine's `snapshot` or `restore` is on the call stack, so that its state may be partial. */
  get isInCall(): boolean {
    return this.#isInCall;
  }

  /**
   * Applies committed entries until none is left or a call returns a promise. `onLate` is called when that promise has
   * resolved, so that the caller can continue. An entry counts as applied only after `apply` has returned, so the
   * caller must not call this again from inside `apply`.
   */
  advance({ commit, log }: Pick<RaftCore, "commit" | "log">, onLate: () => void, isPaused?: () => boolean): void {
    if (this.#isHalted()) return;
    while (this.#index < commit && this.#inFlight === null && !this.#isHeld && isPaused?.() !== true) {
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

  /**
   * Takes a snapshot of the state machine, after waiting for any `apply` in progress. For a DurableMachine, which
   * stores its own state, it returns a marker: a snapshot with only the metadata.
   */
  snapshot(core: Pick<RaftCore, "configurationAt">): Snapshot | Promise<Snapshot> {
    const snapshotOf = (state: readonly Uint8Array[]): Snapshot => {
      const data = encodeImage({ appliedHash: this.#hash, configuration: core.configurationAt(this.#index), state });
      return { index: this.#index, term: this.#term, data, checksum: data.checksum() };
    };
    const machine = this.#stateMachine;
    if (isDurable(machine)) return { ...snapshotOf([]), isMarker: true };
    const take = (): ReturnType<StateMachine["snapshot"]> => this.#call(() => machine.snapshot());
    const state = this.#inFlight?.then(take) ?? take();
    return state instanceof Promise ? this.#holdUntil(state.then(snapshotOf)) : snapshotOf(state);
  }

  /**
   * Restores the state machine from a snapshot, and resolves with the configuration at the snapshot's index. For a
   * DurableMachine, it calls `install` to load the state.
   */
  async restore(snapshot: Snapshot, install?: () => Promise<void>): Promise<Configuration> {
    const { appliedHash, configuration, state } = decodeImage(snapshot.data);
    const machine = this.#stateMachine;
    if (snapshot.isMarker === true && !isDurable(machine))
      throw new Error("This log continues a state that is stored on disk. A state machine in memory cannot use it.");
    const load = (): void | Promise<void> => (isDurable(machine) ? install?.() : machine.restore(state));
    const loaded = Promise.resolve(this.#inFlight).then(() => this.#call(load));
    // Move to the snapshot's index before applying resumes. Otherwise, a message or timer in between would apply
    // entries that the restored state already includes.
    const moveToSnapshot = (): void => {
      this.#index = snapshot.index;
      this.#term = snapshot.term;
      this.#hash = appliedHash;
    };
    await this.#holdUntil(loaded.then(moveToSnapshot));
    return configuration;
  }

  #call<T>(method: () => T): T {
    this.#isInCall = true;
    try {
      return method();
    } finally {
      this.#isInCall = false;
    }
  }

  async #holdUntil<T>(done: Promise<T>): Promise<T> {
    this.#isHeld = true;
    const value = await done;
    this.#isHeld = false;
    return value;
  }
}

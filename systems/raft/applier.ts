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

  /**
   * Applies committed entries until none is left or a call returns a promise. `onLate` is called when that promise has
   * resolved, so that the caller can continue.
   */
  advance({ commit, log }: Pick<RaftCore, "commit" | "log">, onLate: () => void, isPaused?: () => boolean): void {
    while (this.#index < commit && this.#inFlight === null && !this.#isHeld && isPaused?.() !== true) {
      const entry = log.at(this.#index + 1);
      const isCommand = entry.data.length > 0 && entry.isConfiguration !== true;
      const result = isCommand ? this.#stateMachine.apply(entry) : 0;
      if (typeof result === "number") this.#count(entry, result);
      else this.#inFlight = this.#await(entry, result, onLate);
    }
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
    const state = this.#inFlight?.then(() => machine.snapshot()) ?? machine.snapshot();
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
    await this.#holdUntil(Promise.resolve(this.#inFlight).then(load));
    this.#index = snapshot.index;
    this.#term = snapshot.term;
    this.#hash = appliedHash;
    return configuration;
  }

  async #holdUntil<T>(done: Promise<T>): Promise<T> {
    this.#isHeld = true;
    const value = await done;
    this.#isHeld = false;
    return value;
  }
}

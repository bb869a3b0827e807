/** Feeds a state machine with what is committed: in order, and one call at a time, however long each takes. */
import type { Configuration } from "./configuration.ts";
import type { RaftCore } from "./core.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Entry, Snapshot } from "./message.ts";
import { nextAppliedHash } from "./observation.ts";
import { decodeImage, encodeImage } from "./snapshot-image.ts";
import type { StateMachine } from "./state-machine.ts";
import { isDurable } from "./stored-state.ts";

export class Applier {
  // Invariant: the state machine has answered for all entries up to #index; #term and #hash are those of #index.
  #index = 0;
  #term = 0;
  #hash = 0;
  /** Of all entries that were applied in this boot. */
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

  /** Applies what can be applied now. `onLate` is called when an entry that took time is done. */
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

  /** Of the state after the entry in flight, if there is one. For a DurableMachine, a marker of the present index. */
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

  /** Resolves with who belonged to the group at the snapshot's index. A DurableMachine gets its state from `install`. */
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

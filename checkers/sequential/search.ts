/**
 * Searches depth-first for an interleaving of the processes in which every access is legal.
 *
 * It memoizes failed configurations, takes an access without branching if that cannot lose a solution, and never
 * overwrites a value that is still needed and cannot be written again. Branches are tried in order of invocation, which
 * is close to the true order in most histories.
 */
import type { Meter } from "../budget.ts";
import { type Access, type Accesses, NONE } from "./accesses.ts";

export type SearchResult =
  | { readonly order: readonly Access[] }
  /** On failure: the length of the longest order tried, and the next access of each unfinished process at its end. */
  | { readonly longest: number; readonly blocked: readonly Access[] };

/**
 * A sequence of accesses to interleave: those of one process, or a single pending write that must follow the first
 * `after` accesses of its process.
 */
type Lane = { readonly accesses: readonly Access[]; readonly process: number; readonly after: number };

type Move = {
  readonly lane: number;
  readonly access: Access;
  readonly overwritten: number;
  readonly isForced: boolean;
};

/**
 * Returns an interleaving in which every access is legal, or else how far the search got. Throws BudgetSpent if the
 * budget runs out.
 */
export function searchInterleaving(accesses: Accesses, meter: Meter): SearchResult {
  const configuration = new Configuration(accesses, meter);
  const moves: Move[] = [];
  let deepest: SearchResult = { longest: -1, blocked: [] };
  // The id of the last operation tried from the current configuration, or -1 if none has been tried yet.
  let tried = -1;
  while (configuration.remaining > 0) {
    const move = tried < 0 && configuration.hasFailed() ? undefined : configuration.nextMove(tried);
    if (move !== undefined) {
      configuration.apply(move, 1);
      moves.push(move);
      tried = -1;
      continue;
    }
    if (moves.length > deepest.longest) deepest = { longest: moves.length, blocked: configuration.heads() };
    configuration.markFailed();
    for (tried = -1; tried < 0; ) {
      const last = moves.pop();
      if (last === undefined) return deepest;
      configuration.apply(last, -1);
      if (!last.isForced) tried = last.access.operation.id;
    }
  }
  return { order: moves.map(({ access }) => access) };
}

class Configuration {
  readonly #lanes: readonly Lane[];
  readonly #processCount: number;
  readonly #meter: Meter;
  /** The search state: the position in each sequence of accesses, followed by the current value of each key. */
  readonly #state: Int32Array;
  /**
   * For each value, the number of remaining completed accesses that need it. `#interest` also counts pending ones, and
   * `#supply` counts the remaining writes of the value.
   */
  readonly #demand: Int32Array;
  readonly #interest: Int32Array;
  readonly #supply: Int32Array;
  /**
   * For each key, the number of remaining failed compare-and-sets, each of which requires the key not to hold some
   * value.
   */
  readonly #exclusions: Int32Array;
  readonly #failed = new Map<number, Int32Array[]>();
  #hash = 0;
  /** The number of completed operations that are not yet in the order. */
  remaining = 0;

  constructor({ processes, pending, initial, values }: Accesses, meter: Meter) {
    this.#lanes = [
      ...processes.map((accesses, process) => ({ accesses, process, after: 0 })),
      ...pending.map(({ access, process, after }) => ({ accesses: [access], process, after })),
    ];
    this.#processCount = processes.length;
    this.#meter = meter;
    this.#state = Int32Array.from([...this.#lanes.map(() => 0), ...initial]);
    this.#demand = new Int32Array(values.length);
    this.#interest = new Int32Array(values.length);
    this.#supply = new Int32Array(values.length);
    this.#exclusions = new Int32Array(initial.length);
    for (const lane of this.#lanes) for (const access of lane.accesses) this.#count(access, 1);
  }

  /**
   * Returns a move that needs no branching if there is one. Otherwise returns the legal move with the lowest operation
   * id above `tried`, or undefined.
   */
  nextMove(tried: number): Move | undefined {
    this.#meter.spend(1 + (this.#lanes.length >> 2));
    let best: Move | undefined;
    for (let lane = 0; lane < this.#lanes.length; lane += 1) {
      const { accesses, process, after } = this.#lanes[lane]!;
      const access = accesses[this.#state[lane]!];
      if (access === undefined || this.#state[process]! < after) continue;
      const { key, needs, excludes, writes, operation } = access;
      const held = this.#state[this.#lanes.length + key]!;
      if ((needs !== NONE && needs !== held) || excludes === held) continue;
      const isUnseen = writes !== NONE && this.#interest[writes] === 0 && this.#exclusions[key] === 0;
      if (isUnseen && operation.isPending) continue;
      // Take a read, or an unobserved write over an unneeded value, without branching: no other access can detect when
      // it happened.
      if (writes === NONE || (isUnseen && this.#interest[held] === 0))
        return { lane, access, overwritten: held, isForced: true };
      const othersNeeding = this.#demand[held]! - Number(needs === held && !operation.isPending);
      if (writes !== held && othersNeeding > 0 && this.#supply[held] === 0) continue;
      if (operation.id > tried && (best === undefined || operation.id < best.access.operation.id))
        best = { lane, access, overwritten: held, isForced: false };
    }
    return best;
  }

  /** Applies a move if `direction` is 1, and undoes it if it is -1. */
  apply({ lane, access, overwritten }: Move, direction: 1 | -1): void {
    this.#set(lane, this.#state[lane]! + direction);
    if (access.writes !== NONE) this.#set(this.#lanes.length + access.key, direction > 0 ? access.writes : overwritten);
    this.#count(access, -direction);
  }

  heads(): Access[] {
    return this.#lanes.slice(0, this.#processCount).flatMap(({ accesses }, i) => accesses[this.#state[i]!] ?? []);
  }

  hasFailed(): boolean {
    const state = this.#state;
    return this.#failed.get(this.#hash)?.some((other) => other.every((cell, i) => cell === state[i])) ?? false;
  }

  markFailed(): void {
    if (this.hasFailed()) return;
    this.#meter.hold(this.#state.byteLength + ENTRY_BYTES);
    this.#failed.set(this.#hash, [...(this.#failed.get(this.#hash) ?? []), this.#state.slice()]);
  }

  #set(cell: number, value: number): void {
    this.#hash ^= hashCell(cell, this.#state[cell]!) ^ hashCell(cell, value);
    this.#state[cell] = value;
  }

  #count({ key, needs, excludes, writes, operation }: Access, change: number): void {
    if (!operation.isPending) this.remaining += change;
    if (needs !== NONE) this.#interest[needs]! += change;
    if (needs !== NONE && !operation.isPending) this.#demand[needs]! += change;
    if (excludes !== NONE) this.#exclusions[key]! += change;
    if (writes !== NONE) this.#supply[writes]! += change;
  }
}

/** The estimated memory overhead of one memoized configuration, in bytes, besides its state array. */
const ENTRY_BYTES = 400;

/** Hashes one entry of the state to 30 bits, so that V8 can store the hash as a small integer. */
function hashCell(cell: number, value: number): number {
  const mixed = Math.imul(Math.imul(cell + 1, 0x9e3779b1) ^ value, 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 2;
}

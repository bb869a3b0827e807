/**
 * A depth-first search for an interleaving of the processes in which every access is legal.
 *
 * It remembers configurations that failed, takes an access without branching where that cannot lose a solution, and
 * never overwrites a value that is still needed and cannot be written again. Branches are tried in order of invocation,
 * which is close to the true order in most histories.
 */
import type { Meter } from "../budget.ts";
import { type Access, type Accesses, NONE } from "./accesses.ts";

export type SearchResult =
  | { readonly order: readonly Access[] }
  /** The longest order that was tried, and the next access of each unfinished process at its end. */
  | { readonly longest: number; readonly blocked: readonly Access[] };

/** A sequence of accesses: those of a process, or one pending write that waits for its process. */
type Lane = { readonly accesses: readonly Access[]; readonly process: number; readonly after: number };

type Move = {
  readonly lane: number;
  readonly access: Access;
  readonly overwritten: number;
  readonly isForced: boolean;
};

/** Throws BudgetSpent. */
export function searchInterleaving(accesses: Accesses, meter: Meter): SearchResult {
  const configuration = new Configuration(accesses, meter);
  const moves: Move[] = [];
  let deepest: SearchResult = { longest: -1, blocked: [] };
  // The id of the last operation that was tried from the current configuration; -1 on arrival.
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
  /** The position in each lane, then the value of each key. */
  readonly #state: Int32Array;
  /** By value, among the accesses not yet taken: completed ones that need it, any that need it, any that write it. */
  readonly #demand: Int32Array;
  readonly #interest: Int32Array;
  readonly #supply: Int32Array;
  /** By key: accesses not yet taken that exclude a value. */
  readonly #exclusions: Int32Array;
  readonly #failed = new Map<number, Int32Array[]>();
  #hash = 0;
  /** Completed operations not yet taken. */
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

  /** A forced move, else the legal move with the lowest operation id above `tried`. */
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
      // No other access can observe whether these were taken now or later.
      if (writes === NONE || (isUnseen && this.#interest[held] === 0))
        return { lane, access, overwritten: held, isForced: true };
      const othersNeeding = this.#demand[held]! - Number(needs === held && !operation.isPending);
      if (writes !== held && othersNeeding > 0 && this.#supply[held] === 0) continue;
      if (operation.id > tried && (best === undefined || operation.id < best.access.operation.id))
        best = { lane, access, overwritten: held, isForced: false };
    }
    return best;
  }

  /** Takes a move (1), or takes it back (-1). */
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

/** What the engine needs for a remembered configuration, apart from its cells. */
const ENTRY_BYTES = 400;

/** 30 bits, so that the engine stores a hash as a small integer. */
function hashCell(cell: number, value: number): number {
  const mixed = Math.imul(Math.imul(cell + 1, 0x9e3779b1) ^ value, 0x85ebca6b);
  return Math.imul(mixed ^ (mixed >>> 15), 0xc2b2ae35) >>> 2;
}

/**
 * Maps old dots to the new dots under which an undo has restored writes. Other undo steps still refer to the old dots.
 * Each step translates its dots just before it is used, so an undo need not update all steps. List elements need no
 * such map, because a list records its copies itself.
 */
import { Step } from "./step.ts";

/** Maps the ids of old writes to new ones. `part` is the key of the affected entry in a `Step`. */
export type Renaming = { readonly part: string; readonly from: readonly string[]; readonly to: readonly string[] };

/**
 * Stands for other users' updates of a map's key. Once an undo has restored those as this user's, the earlier steps
 * must leave the key present.
 */
export const SHARED = "shared";

/** Maps the ids of writes to the ids under which an undo restored them. `number` orders all renamings, from 1. */
type Rewrite = { readonly number: number; readonly from: readonly string[]; readonly to: readonly string[] };
/** The renamings in one value of the document, by the id of an old write. */
type Part = Map<string, Rewrite[]>;

export class RenamedDots {
  readonly #parts: Map<string, Part> = new Map();
  #count = 0;
  #cleared = 0;

  /** The number of renamings that have been recorded since the last call of `settle`. */
  get size(): number {
    return this.#count - this.#cleared;
  }

  /** Creates an empty undo step. The renamings that were recorded before this call are never applied to it. */
  beginStep(): Step {
    const step = new Step();
    step.renamedThrough = this.#count;
    return step;
  }

  add(renaming: Renaming): void {
    let part = this.#parts.get(renaming.part);
    if (part === undefined) this.#parts.set(renaming.part, (part = new Map()));
    this.#count += 1;
    const rewrite = { number: this.#count, from: renaming.from, to: renaming.to };
    for (const name of renaming.from) {
      const earlier = part.get(name);
      if (earlier === undefined) part.set(name, [rewrite]);
      else earlier.push(rewrite);
    }
  }

  /** Makes a step also recognize the new dots under which undos have restored its writes. */
  update(step: Step): void {
    const seen = step.renamedThrough;
    if (seen === this.#count) return;
    step.renamedThrough = this.#count;
    (step.size < this.#parts.size ? step : this.#parts).forEach((_value, key) => {
      const entry = step.get(key);
      const part = this.#parts.get(key);
      if (entry === undefined || part === undefined || entry.aspect === "list") return;
      if (entry.aspect === "key") {
        if (entry.isShared && part.get(SHARED)!.at(-1)!.number > seen)
          step.set(key, { aspect: "key", place: entry.place, wasPresent: true });
      } else if (entry.aspect !== "counter") addRewrites(entry.own, part, seen, "every");
      else for (const { own } of entry.parts) addRewrites(own, part, seen, "some");
    });
  }

  /** Applies all renamings to `steps`, which must be all steps of the history, and forgets the renamings. */
  settle(steps: readonly Step[]): void {
    for (const step of steps) this.update(step);
    this.#parts.clear();
    this.#cleared = this.#count;
  }
}

/**
 * Extends the write ids in `own` by the new ids under which undos have restored those writes. It applies the renamings
 * numbered above `seen`, in order. With `match` "every", a renaming applies only if `own` has all of its old ids. With
 * "some", one is enough.
 */
function addRewrites(own: Set<string>, rewrites: Part, seen: number, match: "every" | "some"): void {
  const queue: Rewrite[] = [];
  const enqueue = (name: string, after: number): void => {
    for (const rewrite of rewrites.get(name) ?? []) if (rewrite.number > after) queue.push(rewrite);
  };
  for (const name of own) enqueue(name, seen);
  while (queue.length > 0) {
    if (queue.length > 1) queue.sort((a, b) => b.number - a.number);
    const next = queue.pop()!;
    if (!next.from[match]((name) => own.has(name))) continue;
    for (const name of next.to) {
      if (!own.has(name)) enqueue(name, next.number);
      own.add(name);
    }
  }
}

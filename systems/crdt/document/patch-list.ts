/** The patches that observers get, and the writer that collects them. */
import { isBytes } from "../arguments.ts";

/** What every patch has. */
type PatchTarget = {
  /** The fields, keys and positions that lead to the changed value in the result of `read`. */
  readonly path: readonly (string | number)[];
  /** If the path has positions in movable lists: the ids of those items, outermost first. */
  readonly ids?: readonly string[];
};
/** Replaces a range of a text, a list or a set. A set reads as a sorted array. */
export type SplicePatch = PatchTarget & {
  /** Where the range begins. In a text, it counts UTF-16 code units. */
  readonly position: number;
  /** The length of the range. */
  readonly deleteCount: number;
  /** What takes its place: a string in a text, and otherwise an array. */
  readonly insert: string | readonly unknown[];
  /** In a movable list: the ids of the inserted items. */
  readonly insertedIds?: readonly string[];
};
/** Moves an item of a movable list. */
export type MovePatch = PatchTarget & {
  /** The item's position before the move. */
  readonly from: number;
  /** Its position afterwards. */
  readonly to: number;
};
/** Sets the value at the path. A patch without the property `value` removes the last key of the path. */
export type ValuePatch = PatchTarget & {
  /** The new value, as `read` returns it. */
  readonly value?: unknown;
};
/** One change of the value that `read` returns. Each applies to the result of those before it. */
export type Patch = SplicePatch | MovePatch | ValuePatch;

type Open<P> = { -readonly [K in keyof P]: P[K] };

/** Adds patches for one path to a list. It spreads no objects, which would cost a sixth of a keystroke. */
export class PatchWriter {
  readonly #patches: Patch[];
  readonly #path: PatchTarget["path"];
  readonly #ids: PatchTarget["ids"];
  #lastSplice: Open<SplicePatch> | null = null;

  constructor(patches: Patch[], path: PatchTarget["path"] = [], ids?: PatchTarget["ids"]) {
    this.#patches = patches;
    this.#path = path;
    this.#ids = ids;
  }

  at(key: string | number): PatchWriter {
    return new PatchWriter(this.#patches, [...this.#path, key], this.#ids);
  }

  atItem(position: number, id: string): PatchWriter {
    return new PatchWriter(this.#patches, [...this.#path, position], [...(this.#ids ?? []), id]);
  }

  move({ from, to }: Pick<MovePatch, "from" | "to">): void {
    if (from !== to) this.#add({ path: this.#path, from, to });
  }

  set(value: unknown): void {
    this.#add({ path: this.#path, value });
  }

  remove(): void {
    this.#add({ path: this.#path });
  }

  /** Extends the previous splice if this one begins where that ends. The writer then owns the arrays. */
  splice(position: number, deleteCount: number, insert: SplicePatch["insert"], insertedIds?: readonly string[]): void {
    const last = this.#lastSplice;
    if (last === null || last !== this.#patches.at(-1) || last.position + last.insert.length !== position) {
      this.#lastSplice = { path: this.#path, position, deleteCount, insert };
      if (insertedIds !== undefined) this.#lastSplice.insertedIds = insertedIds;
      this.#add(this.#lastSplice);
      return;
    }
    last.deleteCount += deleteCount;
    if (typeof last.insert === "string") last.insert += insert;
    else for (const value of insert) (last.insert as unknown[]).push(value);
    for (const id of insertedIds ?? []) (last.insertedIds as string[]).push(id);
  }

  #add(patch: Open<Patch>): void {
    if (this.#ids !== undefined) patch.ids = this.#ids;
    this.#patches.push(patch);
  }
}

/** Copies arrays, bytes and plain objects at every depth. Frozen values are those of `jsonValueCodec`. */
export function copyPlain<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (isBytes(value)) return value.slice() as T;
  if (Object.isFrozen(value)) return value;
  if (Array.isArray(value)) return value.map(copyPlain) as T;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, copyPlain(inner)])) as T;
}

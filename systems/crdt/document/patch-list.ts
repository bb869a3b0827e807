/** The patches that observers get, and the writer that collects them. */
import { isBytes } from "../arguments.ts";

/** The fields common to all patches, which locate the changed value. */
type PatchTarget = {
  /** The fields, keys and positions that lead to the changed value in the result of `read`. */
  readonly path: readonly (string | number)[];
  /** The ids of the movable-list items on the path, outermost first. Absent if the path crosses no movable list. */
  readonly ids?: readonly string[];
};
/** A patch that replaces a range of a text, a list or a set. A set is represented as a sorted array. */
export type SplicePatch = PatchTarget & {
  /** The start of the replaced range. In a text, it counts UTF-16 code units. */
  readonly position: number;
  /** The number of elements to remove at `position`. */
  readonly deleteCount: number;
  /** The content to insert at `position`: a string in a text, and otherwise an array. */
  readonly insert: string | readonly unknown[];
  /** The ids of the inserted items. Present only for a movable list. */
  readonly insertedIds?: readonly string[];
};
/** A patch that moves an item of a movable list. */
export type MovePatch = PatchTarget & {
  /** The item's position before the move. */
  readonly from: number;
  /** The item's position after the move. */
  readonly to: number;
};
/** A patch that sets the value at its path. Without the property `value`, it removes the last key of the path. */
export type ValuePatch = PatchTarget & {
  /** The new value, as `read` returns it. */
  readonly value?: unknown;
};
/**
 * One change to the value that a document's `read` returns. Each patch applies to the result of the patches before it.
 */
export type Patch = SplicePatch | MovePatch | ValuePatch;

type Open<P> = { -readonly [K in keyof P]: P[K] };

/**
 * Appends patches for one path to a shared list. It avoids object spread, which would take a sixth of the time needed
 * for a keystroke.
 */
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

  /**
   * Adds a splice patch, or extends the previous splice if this one begins where that one's insert ends. The writer
   * takes ownership of the arrays passed in.
   */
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

  /** Appends a patch with its own copies of the path and the ids, because an observer may modify them. */
  #add(patch: Open<Patch>): void {
    patch.path = this.#path.slice();
    if (this.#ids !== undefined) patch.ids = this.#ids.slice();
    this.#patches.push(patch);
  }
}

/**
 * Returns a deep copy of arrays, byte arrays and plain objects. Frozen values, which come from `jsonValueCodec`, are
 * shared instead of copied.
 */
export function copyPlain<T>(value: T): T {
  if (typeof value !== "object" || value === null) return value;
  if (isBytes(value)) return value.slice() as T;
  if (Object.isFrozen(value)) return value;
  if (Array.isArray(value)) return value.map(copyPlain) as T;
  if (Object.getPrototypeOf(value) !== Object.prototype) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, copyPlain(inner)])) as T;
}

/**
 * Records the commits of a store in order, and the value of each key after each commit. A merge is modelled as
 * appending its operand to the value.
 */
import type { Change, Contents } from "./record.ts";

/** A key's value after the commit at `position`; null means absent. Commits count from 1, and 0 is the empty store. */
export type Version = { readonly position: number; readonly value: string | null };

/** The versions of one key, oldest first. The first version is always null (absent) at position 0. */
export type Versions = { readonly space: string; readonly key: string; readonly list: Version[] };

export function valueAt({ list }: Versions, position: number): string | null {
  return list.findLast((version) => version.position <= position)!.value;
}

export class CommitLog {
  readonly #spaces: Map<string, Map<string, Versions>> = new Map();
  /** The keys that each commit changed. */
  readonly #touched: Versions[][] = [];

  get length(): number {
    return this.#touched.length;
  }

  /** The total size of the keys and values that are present after the last commit. */
  get liveBytes(): number {
    let bytes = 0;
    for (const { key, list } of this.#all()) {
      const { value } = list.at(-1)!;
      if (value !== null) bytes += key.length + value.length;
    }
    return bytes;
  }

  versions(space: string, key: string): Versions {
    const keys = this.#keysOf(space);
    if (!keys.has(key)) keys.set(key, { space, key, list: [{ position: 0, value: null }] });
    return keys.get(key)!;
  }

  /**
   * Returns the versions of every key in [from, to) that was ever written or looked up, unordered. A null `to` means no
   * upper bound.
   */
  within(space: string, from: string, to: string | null): Versions[] {
    const found: Versions[] = [];
    for (const versions of this.#keysOf(space).values())
      if (versions.key >= from && (to === null || versions.key < to)) found.push(versions);
    return found;
  }

  append(changes: readonly Change[]): void {
    const position = this.length + 1;
    const touched: Versions[] = [];
    const set = (versions: Versions, value: string | null): void => {
      if (versions.list.at(-1)!.position === position) versions.list.pop();
      else touched.push(versions);
      versions.list.push({ position, value });
    };
    for (const change of changes) {
      if (change.type === "delete-range") {
        for (const versions of this.within(change.space, change.key, change.end)) set(versions, null);
        continue;
      }
      const versions = this.versions(change.space, change.key);
      if (change.type === "merge") set(versions, (versions.list.at(-1)!.value ?? "") + change.value);
      else set(versions, change.type === "put" ? change.value : null);
    }
    this.#touched.push(touched);
  }

  truncate(length: number): void {
    while (this.length > length) for (const { list } of this.#touched.pop()!) list.pop();
  }

  /**
   * Finds the latest commit position whose state differs from `contents` in the fewest keys, and returns it with those
   * keys. `differing` is empty if the contents are the result of a prefix of the commits.
   */
  closest(contents: Contents): { position: number; differing: { versions: Versions; found: string | null }[] } {
    const values = new Map<Versions, string>();
    for (const [space, entries] of Object.entries(contents))
      for (const [key, value] of entries) values.set(this.versions(space, key), value);
    const differs = (versions: Versions, position: number): boolean =>
      valueAt(versions, position) !== (values.get(versions) ?? null);
    const wrong = new Set(this.#all().filter((versions) => differs(versions, this.length)));
    let best = { position: this.length, keys: [...wrong] };
    for (let position = this.length - 1; position >= 0 && best.keys.length > 0; position--) {
      for (const versions of this.#touched[position]!) {
        if (differs(versions, position)) wrong.add(versions);
        else wrong.delete(versions);
      }
      if (wrong.size < best.keys.length) best = { position, keys: [...wrong] };
    }
    const differing = best.keys.map((versions) => ({ versions, found: values.get(versions) ?? null }));
    return { position: best.position, differing };
  }

  #all(): Versions[] {
    return [...this.#spaces.values()].flatMap((keys) => [...keys.values()]);
  }

  #keysOf(space: string): Map<string, Versions> {
    if (!this.#spaces.has(space)) this.#spaces.set(space, new Map());
    return this.#spaces.get(space)!;
  }
}

/**
 * Determines whether a recovery reads anything that the workload wrote. A recovery that does not would pass in every
 * crash state.
 */
import type { Entry, Recording } from "./boot.ts";

const LISTED_MAX = 3;
/** Matches the disk operations whose result depends on the disk's contents. A `stat` counts as "size". */
const READING = /^(read|size|list|rename)$/;

export class WrittenPaths {
  /** The changed files, and the changed directories below which nothing was written. */
  readonly #paths: ReadonlySet<string>;
  /**
   * The targets of renames. Anything below a renamed directory counts as written, although it was written under another
   * path.
   */
  readonly #renamed: ReadonlySet<string>;
  readonly #parents: ReadonlySet<string>;

  constructor(entries: readonly Entry[]) {
    const changes = entries.flatMap((entry) =>
      entry.verb === "note" || /^(install|sync|syncDir)$/.test(entry.verb) ? [] : [entry],
    );
    this.#renamed = new Set(changes.flatMap((change) => (change.verb === "rename" ? [change.to] : [])));
    const all = [...this.#renamed, ...changes.map(({ path }) => path)];
    this.#parents = new Set([...new Set(all)].flatMap(parentsOf));
    this.#paths = new Set(all.filter((path) => !this.#parents.has(path) || this.#renamed.has(path)));
  }

  isReadBy({ accesses }: Recording): boolean {
    return accesses.some(({ verb, path, isOk }) => {
      // A successful open is not a read, because the file may be overwritten or ignored. A failed open reveals a
      // missing file.
      if (!READING.test(verb) && (verb !== "open" || isOk)) return false;
      if (this.#paths.has(path) || (verb === "list" && this.#parents.has(path))) return true;
      return parentsOf(path).some((parent) => this.#renamed.has(parent));
    });
  }

  get text(): string {
    const more = this.#paths.size - LISTED_MAX;
    return [...this.#paths].slice(0, LISTED_MAX).join(", ") + (more > 0 ? ` and ${more} more` : "");
  }
}

function parentsOf(path: string): string[] {
  return [...path.matchAll(/\//g)].map(({ index }) => path.slice(0, Math.max(1, index)));
}

/**
 * The observed changes to the store, by revision. A revision that was not observed is a hole. After a hole, the value
 * of each key is unknown until that key changes again.
 */
import { type Change, UnknownState, type View } from "./model.ts";
import type { KeyValue } from "./requests.ts";

export class RevisionLog {
  readonly #changes: Map<number, readonly Change[]> = new Map();
  readonly #byKey: Map<string, Change[]> = new Map();
  /** The revisions that were not observed, in ascending order. */
  readonly #holes: number[] = [];
  #last = 1;

  /**
   * `written` lists the keys that may have been written, even if no change shows them. After a hole, the result of a
   * range that includes such a key is unknown.
   */
  constructor(changes: ReadonlyMap<number, readonly Change[]> = new Map(), written: Iterable<string> = []) {
    for (const key of written) this.#byKey.set(key, []);
    // Add the revisions in ascending order, as `add` requires.
    for (const revision of [...changes.keys()].sort((a, b) => a - b)) this.add(revision, changes.get(revision)!);
  }

  /** The newest observed revision, or 1 if none was observed. */
  get last(): number {
    return this.#last;
  }

  /** Appends the changes of `revision`, which must be newer than all revisions added so far. */
  add(revision: number, made: readonly Change[]): void {
    for (let hole = this.#last + 1; hole < revision; hole++) this.#holes.push(hole);
    this.#last = revision;
    this.#changes.set(revision, made);
    for (const change of made) {
      const before = this.#byKey.get(change.kv.key);
      if (before === undefined) this.#byKey.set(change.kv.key, [change]);
      else before.push(change);
    }
  }

  /** The observed revisions with their changes, in ascending order. */
  get entries(): Iterable<readonly [number, readonly Change[]]> {
    return this.#changes;
  }

  /** Returns the changes of the revision, or null if it was not observed. */
  changesAt(revision: number): readonly Change[] | null {
    return this.#changes.get(revision) ?? null;
  }

  /** Returns a view of the store as of the revision. */
  viewAt(revision: number): View {
    return {
      get: (key) => this.#get(key, revision),
      keys: () => [...this.#byKey.keys()],
      at: (other) => this.viewAt(other),
    };
  }

  #get(key: string, revision: number): KeyValue | null {
    const change = this.#byKey.get(key)?.findLast(({ kv }) => kv.mod_revision <= revision);
    const since = change?.kv.mod_revision ?? 1;
    if (revision > this.#last || this.#holes.some((hole) => hole > since && hole <= revision)) throw new UnknownState();
    return change === undefined || change.type === "DELETE" ? null : change.kv;
  }
}

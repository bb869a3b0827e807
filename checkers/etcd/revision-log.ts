/**
 * What became of the store, revision by revision, as somebody has seen it. A revision that nobody has seen is a hole: what
 * keys held after it is not known until they change again.
 */
import { type Change, UnknownState, type View } from "./model.ts";
import type { KeyValue } from "./requests.ts";

export class RevisionLog {
  readonly #changes: Map<number, readonly Change[]> = new Map();
  readonly #byKey: Map<string, Change[]> = new Map();
  /** Ascending. */
  readonly #holes: number[] = [];
  #last = 1;

  /**
   * `written`: keys that may have been written, though no change shows them: a range cannot be told without them after
   * a hole.
   */
  constructor(changes: ReadonlyMap<number, readonly Change[]> = new Map(), written: Iterable<string> = []) {
    for (const key of written) this.#byKey.set(key, []);
    for (const revision of [...changes.keys()].sort((a, b) => a - b)) this.add(revision, changes.get(revision)!); // one of its keys
  }

  /** The newest revision that was seen; 1 when nothing was. */
  get last(): number {
    return this.#last;
  }

  /** `revision` is newer than all before. */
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

  /** Ascending. */
  get entries(): Iterable<readonly [number, readonly Change[]]> {
    return this.#changes;
  }

  /** Null for a hole. */
  changesAt(revision: number): readonly Change[] | null {
    return this.#changes.get(revision) ?? null;
  }

  /** The store after a revision. */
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

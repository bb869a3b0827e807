/**
 * Checks what the callers of a storage engine see against its commit order. The engine supplies only the order: each
 * commit must be a batch that a caller submitted, and what is visible or durable follows from the callers' results.
 */
import type { Violation } from "../monitor.ts";
import { CommitLog, valueAt, type Versions } from "./commit-log.ts";
import { showBytes, showKey } from "./describe.ts";
import type { CallRecord, Change, Contents, Segment } from "./record.ts";

/**
 * A committed batch. `orderedAt` and `visibleAt` are logical times, which count the records that the model has seen.
 */
type Commit = { readonly signature: string; readonly orderedAt: number; visibleAt: number };

type Submission = { readonly signature: string; readonly first: Change | undefined; readonly submittedAt: number };

type Read = {
  readonly beganAt: number;
  /** The positions of the latest visible commit and (below) the latest acknowledged commit when the read began. */
  readonly visible: number;
  readonly acknowledged: number;
  /**
   * The commit positions that are consistent with all results of this snapshot so far. Null if it is not a snapshot.
   */
  positions: number[] | null;
};

type Seen = readonly (readonly [Versions, string | null])[];

export type ModelOptions = {
  /** True if all commits must become visible in commit order. If false, that is required only of commits to one key. */
  readonly isVisibleInOrder: boolean;
};

function signatureOf(changes: readonly Change[]): string {
  let signature = "";
  for (const change of changes) {
    const last = change.type === "delete" ? "" : change.type === "delete-range" ? change.end : change.value;
    signature += `${change.type} ${change.space} ${change.key.length} ${change.key} ${last.length} ${last}`;
  }
  return signature;
}

export class CommitModel {
  readonly log: CommitLog = new CommitLog();
  readonly #options: ModelOptions;
  readonly #commits: Commit[] = [];
  readonly #submissions: Map<number, Submission> = new Map();
  /** For each batch signature, the number of submitted batches that have not been committed yet. */
  readonly #unordered: Map<string, number> = new Map();
  readonly #reads: Map<number, Read> = new Map();
  #now = 0;
  #visible = 0;
  #acknowledged = 0;
  #durable = 0;

  constructor(options: ModelOptions) {
    this.#options = options;
  }

  /** Appends a batch to the commit order. Returns a violation if no caller submitted that batch. */
  commit(changes: readonly Change[]): Violation | null {
    const signature = signatureOf(changes);
    const waiting = this.#unordered.get(signature) ?? 0;
    if (waiting === 0) {
      const what = changes.map((change) => `${change.type} ${showKey(change)}`).join(", ");
      return { property: "commit-was-submitted", message: `no caller is waiting for the committed batch (${what}).` };
    }
    if (waiting === 1) this.#unordered.delete(signature);
    else this.#unordered.set(signature, waiting - 1);
    this.log.append(changes);
    this.#commits.push({ signature, orderedAt: ++this.#now, visibleAt: Number.POSITIVE_INFINITY });
    return null;
  }

  /** Checks one record of what a caller saw, and updates the model. Ignores errors, tampering and replaced stores. */
  call(record: CallRecord): Violation | null {
    this.#now++;
    switch (record.type) {
      case "submit": {
        const signature = signatureOf(record.changes);
        this.#submissions.set(record.id, { signature, first: record.changes[0], submittedAt: this.#now });
        this.#unordered.set(signature, (this.#unordered.get(signature) ?? 0) + 1);
        return null;
      }
      case "written":
        return this.#written(record);
      case "begin":
        this.#reads.set(record.id, {
          beganAt: this.#now,
          visible: this.#visible,
          acknowledged: this.#acknowledged,
          positions: null,
        });
        return null;
      case "pinned": {
        const read = this.#reads.get(record.id)!;
        read.positions = Array.from({ length: this.log.length - read.visible + 1 }, (_, i) => read.visible + i);
        return null;
      }
      case "got":
        return this.#read(record.id, "get", [[this.log.versions(record.space, record.key), record.value]]);
      case "scanned":
        return this.#scanned(record.id, record);
      case "flushed":
        this.#durable = Math.max(this.#durable, this.#reads.get(record.id)!.acknowledged);
        return null;
      case "recovered":
        return this.#recovered(record.contents);
      default:
        return null;
    }
  }

  /** Returns a violation if a store must not recover to `contents` after a crash now. Does not advance the model. */
  checkRecovery(contents: Contents): Violation | null {
    return this.#checkPrefix(this.log.closest(contents));
  }

  /**
   * Allows recovery to lose any suffix of the commits so far, even synced ones. Called after damage at the end of a
   * log, which an engine cannot distinguish from an unfinished write.
   */
  waiveDurability(): void {
    this.#durable = 0;
  }

  #checkPrefix({ position, differing }: ReturnType<CommitLog["closest"]>): Violation | null {
    const [first] = differing;
    if (first !== undefined) {
      const expected = showBytes(valueAt(first.versions, position));
      const message =
        `the recovered store is not the result of a prefix of its ${this.log.length} commits. It is closest to commit ${position}, ` +
        `but ${showKey(first.versions)} holds ${showBytes(first.found)} instead of ${expected} (differing keys: ${differing.length}).`;
      return { property: "recovers-a-prefix", message };
    }
    if (position >= this.#durable) return null;
    const message = `the store recovered up to commit ${position}, but commit ${this.#durable} was reported as durable.`;
    return { property: "synced-writes-survive", message };
  }

  #recovered(contents: Contents): Violation | null {
    const closest = this.log.closest(contents);
    const violation = this.#checkPrefix(closest);
    const { position } = closest;
    this.log.truncate(position);
    this.#commits.length = position;
    for (const commit of this.#commits) commit.visibleAt = Math.min(commit.visibleAt, this.#now);
    this.#visible = position;
    this.#acknowledged = Math.min(this.#acknowledged, position);
    this.#durable = Math.min(this.#durable, position);
    for (const map of [this.#submissions, this.#unordered, this.#reads]) map.clear();
    return violation;
  }

  #written({ id, isSynced, previous }: CallRecord & { readonly type: "written" }): Violation | null {
    const { signature, first, submittedAt } = this.#submissions.get(id)!;
    this.#submissions.delete(id);
    if (first === undefined) return null;
    // Identical batches are indistinguishable, so assume the earliest matching commit, which is the weakest
    // requirement.
    const positions: number[] = [];
    for (
      let position = this.log.length;
      position > 0 && this.#commits[position - 1]!.orderedAt > submittedAt;
      position--
    )
      if (this.#commits[position - 1]!.signature === signature) positions.unshift(position);
    const [position] = positions;
    if (position === undefined)
      return {
        property: "acknowledged-was-committed",
        message: `a write of ${showKey(first)} resolved without a commit.`,
      };
    this.#markVisible(position);
    this.#acknowledged = Math.max(this.#acknowledged, position);
    if (isSynced) this.#durable = Math.max(this.#durable, position);
    if (previous === undefined) return null;
    const versions = this.log.versions(first.space, first.key);
    if (positions.some((each) => valueAt(versions, each - 1) === previous)) return null;
    const actual = showBytes(valueAt(versions, position - 1));
    const message = `a write of ${showKey(first)} says that it replaced ${showBytes(previous)}, but commit ${position} replaced ${actual}.`;
    return { property: "reads-are-current", message };
  }

  /** Marks the commit at `position` as visible: reads that begin from now on must see all of its changes. */
  #markVisible(position: number): void {
    const from = this.#options.isVisibleInOrder ? this.#visible + 1 : position;
    for (let each = Math.max(1, from); each <= position; each++) {
      const commit = this.#commits[each - 1]!;
      commit.visibleAt = Math.min(commit.visibleAt, this.#now);
    }
    this.#visible = Math.max(this.#visible, position);
  }

  #scanned(id: number, { space, from, to, isReverse, entries }: Segment): Violation | null {
    const values = new Map<Versions, string>();
    for (const [i, [key, value]] of entries.entries()) {
      const before = entries[i - 1]?.[0];
      const isInOrder = before === undefined || (isReverse ? key < before : key > before);
      if (!isInOrder || key < from || (to !== null && key >= to)) {
        const where = isInOrder ? "outside the rest of its range" : `after ${showBytes(before)}`;
        return { property: "scans-are-ordered", message: `a scan returned ${showKey({ space, key })} ${where}.` };
      }
      values.set(this.log.versions(space, key), value);
    }
    return this.#read(
      id,
      "scan",
      this.log.within(space, from, to).map((versions) => [versions, values.get(versions) ?? null]),
    );
  }

  #read(id: number, what: string, seen: Seen): Violation | null {
    const read = this.#reads.get(id)!;
    for (const [versions, value] of seen) {
      const violation =
        read.positions === null
          ? this.#readLatest(read, what, versions, value)
          : this.#readSnapshot(read, what, versions, value);
      if (violation !== null) return violation;
    }
    return null;
  }

  #readLatest({ beganAt }: Read, what: string, versions: Versions, value: string | null): Violation | null {
    const { list } = versions;
    const oldest = list.findLastIndex(
      ({ position }) => position === 0 || this.#commits[position - 1]!.visibleAt < beganAt,
    );
    for (let i = oldest; i < list.length; i++) {
      if (list[i]!.value !== value) continue;
      // If two versions have this value, the read does not show which commit was visible.
      const isAmbiguous = list.findLastIndex((version) => version.value === value) !== i;
      if (i > oldest && (this.#options.isVisibleInOrder || !isAmbiguous)) this.#markVisible(list[i]!.position);
      return null;
    }
    const { position, value: current } = list[oldest]!;
    const message = `a ${what} found ${showBytes(value)} at ${showKey(versions)}, which held ${showBytes(current)} (commit ${position}) or a later value.`;
    return { property: "reads-are-current", message };
  }

  #readSnapshot(read: Read, what: string, versions: Versions, value: string | null): Violation | null {
    const positions = read.positions!.filter((position) => valueAt(versions, position) === value);
    if (positions.length > 0) {
      read.positions = positions;
      this.#markVisible(positions[0]!);
      return null;
    }
    const position = read.positions![0]!;
    const expected = showBytes(valueAt(versions, position));
    const message = `a ${what} in the snapshot of commit ${position} found ${showBytes(value)} at ${showKey(versions)}, which held ${expected}.`;
    return { property: "snapshots-are-stable", message };
  }
}

/** A range scan: turns the merged entries of a key range into the keys and values visible at one sequence number. */
import type { Entry } from "../../storage/store.ts";
import { GrowableBuffer } from "../bytes.ts";
import { MERGE, PUT } from "../entry.ts";
import type { SyncFiles } from "../table/sync-files.ts";
import type { TableFiles } from "../table/table-files.ts";
import type { Tree } from "../tree.ts";
import { overlapping } from "../version.ts";
import type { View } from "../view.ts";
import { MemtableSource } from "./memtable-source.ts";
import { Merger } from "./merger.ts";
import type { Run, Source, Span, Wait } from "./run.ts";
import { TableSource } from "./table-source.ts";

/** A read stops adding entries once its result has reached this size. */
const RESULT_BYTES_MAX = 4_194_304;

export class Scan {
  readonly #tree: Tree;
  readonly #view: View;
  readonly #sequence: number;
  readonly #span: Span;
  #merger: Merger | null = null;
  #isAtEnd = false;
  /** The key whose entries are being read. */
  readonly #key = new GrowableBuffer();
  /** True once the current key's value is known, so that its older entries can be skipped. */
  #isKeyDone = true;
  /** The current key's merge operands so far, newest first. */
  #operands: Uint8Array[] = [];
  #results: Entry[] = [];
  #resultBytes = 0;

  constructor(tree: Tree, view: View, sequence: number, span: Span) {
    this.#tree = tree;
    this.#view = view;
    this.#sequence = sequence;
    this.#span = span;
  }

  /** Returns the next entries, at most `count`. An empty result means that the scan has ended. */
  async read(count: number): Promise<Entry[]> {
    this.#merger ??= await Merger.open(sourcesOf(this.#view, this.#tree.files, this.#span), this.#span.isReverse);
    this.#results = [];
    this.#resultBytes = 0;
    for (let wait = this.#collect(this.#merger, count); wait !== null; wait = this.#collect(this.#merger, count))
      await wait;
    return this.#results;
  }

  /** Like `read`, but with blocking disk reads. Do not mix the two methods on one scan. */
  readSync(files: SyncFiles, count: number): Entry[] {
    this.#merger ??= Merger.openSync(sourcesOf(this.#view, files, this.#span), this.#span.isReverse);
    this.#results = [];
    this.#resultBytes = 0;
    void this.#collect(this.#merger, count);
    return this.#results;
  }

  #collect(merger: Merger, count: number): Wait {
    const { start, end, isReverse } = this.#span;
    while (!this.#isAtEnd && this.#results.length < count && this.#resultBytes < RESULT_BYTES_MAX) {
      const run = merger.top;
      if (run === null || !this.#key.equals(run.keys, run.keyStart, run.keyEnd)) {
        if (this.#operands.length > 0) {
          this.#finishKey(undefined);
          continue;
        }
        this.#isAtEnd = run === null || (isReverse ? run.compareKey(start) < 0 : run.compareKey(end) >= 0);
        if (run === null || this.#isAtEnd) break;
        this.#key.assign(run.keys, run.keyStart, run.keyEnd);
        this.#isKeyDone = false;
      }
      if (!this.#isKeyDone && run.sequence <= this.#sequence) this.#take(run);
      const wait = merger.next();
      if (wait !== null) return wait;
    }
    return null;
  }

  #take(run: Run): void {
    const { pool } = this.#tree;
    const isHidden = run.sequence < this.#view.covering(run.keys, run.keyStart, run.keyEnd, this.#sequence);
    if (!isHidden && run.kind === MERGE) this.#operands.push(pool.copy(run.values, run.valueStart, run.valueEnd));
    else if (!isHidden && run.kind === PUT) this.#finishKey(pool.copy(run.values, run.valueStart, run.valueEnd));
    else this.#finishKey(undefined);
  }

  #finishKey(base: Uint8Array | undefined): void {
    const key = this.#key;
    let value = base;
    if (this.#operands.length > 0) {
      value = this.#tree.families.merge(key.view(), base, this.#operands);
      this.#operands = [];
    }
    this.#isKeyDone = true;
    if (value === undefined) return;
    this.#results.push([this.#tree.pool.copy(key.bytes, 1, key.length), value]);
    this.#resultBytes += key.length + value.length;
  }
}

export function sourcesOf({ memtables, version }: View, files: TableFiles | SyncFiles, span: Span): Source[] {
  return [
    ...memtables.map((memtable) => new MemtableSource(memtable, span)),
    ...version.runs.map((run) => new TableSource(files, overlapping(run, span), span, false)),
  ];
}

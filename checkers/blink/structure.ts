/**
 * Checks a B-link tree after each of its atomic steps: every page stays reachable and in its place, a write lands in
 * the leaf that covers its key, and no other step changes the contents.
 */
import type { Listeners, Monitor, Violation } from "../monitor.ts";
import { showBytes } from "../storage/describe.ts";
import { type Before, childOf, Mirror, type MirroredPage } from "./mirror.ts";
import type { BlinkRecords, StepRecord } from "./record.ts";

const CATALOGUE = 1;
const DEFAULT_TREE = 2;

type Pointer = readonly [key: string, value: string];
type Finding = readonly [property: string, message: string] | null;

function covers({ low, high, right }: MirroredPage, key: string): boolean {
  return low <= key && (right === 0 || key < high);
}

function contentsOf(pages: Iterable<MirroredPage | undefined>): Pointer[] {
  const leaves = [...pages].filter((page) => page?.level === 0) as MirroredPage[];
  return leaves.sort((a, b) => (a.low < b.low ? -1 : 1)).flatMap(({ entries }) => entries);
}

function isSame(a: readonly Pointer[], b: readonly Pointer[]): boolean {
  return a.length === b.length && a.every(([key, value], i) => key === b[i]![0] && value === b[i]![1]);
}

export class StructureMonitor implements Monitor<BlinkRecords> {
  readonly name = "tree-structure";
  readonly violations: Violation[] = [];
  readonly mirror: Mirror = new Mirror();
  readonly #isTrusted: () => boolean;
  #judged = 0;

  readonly listens: Listeners<BlinkRecords> = {
    "blink-open": (record) => this.mirror.open(record),
    "blink-step": (record, { host, timeUs }) => {
      if (!this.#isTrusted()) return;
      this.#judged++;
      const finding = this.#check(record, this.mirror.step(record));
      if (finding === null) return;
      this.violations.push({
        property: finding[0],
        message: `after the step "${record.step}", ${finding[1]}.`,
        host,
        timeUs,
      });
    },
  };

  /** `isTrusted` returns false while an undetectable disk fault may have changed the stored data. */
  constructor(isTrusted: () => boolean) {
    this.#isTrusted = isTrusted;
  }

  judged(): number {
    return this.#judged;
  }

  #check({ step, changes }: StepRecord, before: Before): Finding {
    const { pages } = this.mirror;
    for (const change of changes) {
      const page = pages.get(change.page);
      const keys =
        change.type === "base" ? change.image.entries.map(([key]) => key) : "key" in change ? [change.key] : [];
      const stray = keys.find((key, i) => page === undefined || !covers(page, key) || (i > 0 && key <= keys[i - 1]!));
      if (stray !== undefined)
        return ["keys-stay-reachable", `the key ${showBytes(stray)} is misplaced in page ${change.page}`];
      if (step === "write" && page?.level !== 0)
        return ["keys-stay-reachable", `a write went to page ${change.page}, which is no leaf`];
    }
    if (step === "write") return null;
    if (
      step !== "create" &&
      !isSame(contentsOf(before.values()), contentsOf([...before.keys()].map((id) => pages.get(id))))
    )
      return ["steps-keep-contents", `the pages ${[...before.keys()].join(", ")} hold other entries`];
    const [[id, old] = [0, undefined]] = before;
    if (step === "consolidate" && old !== undefined) {
      const page = pages.get(id)!;
      const isKept =
        page.low === old.low && page.high === old.high && page.right === old.right && page.level === old.level;
      if (isKept && isSame(page.entries, old.entries)) return null;
    }
    const problem = this.#checkTrees();
    return problem === null ? null : ["keys-stay-reachable", problem];
  }

  #checkTrees(): string | null {
    const { pages } = this.mirror;
    const seen = new Set<number>();
    const roots = [CATALOGUE, DEFAULT_TREE];
    for (const tree of roots) {
      let pointers: (readonly [string, number])[] = [["", tree]];
      for (let level = pages.get(tree)?.level ?? 0; level >= 0; level--) {
        const below: (readonly [string, number])[] = [];
        let used = 0;
        let left: MirroredPage | undefined;
        for (let id = pointers[0]?.[1] ?? 0; id !== 0; id = left.right) {
          const page = pages.get(id);
          if (page?.tree !== tree || page.level !== level || seen.has(id))
            return `page ${id} is free or misplaced, but reachable`;
          seen.add(id);
          if (page.low !== (left?.high ?? "")) return `page ${id} does not begin where its left sibling ends`;
          if (left?.isUnlinked !== true) {
            const [key, child] = pointers[used++] ?? [];
            if (child !== id || key !== page.low)
              return `page ${id} has no entry above, and its left sibling does not say so`;
          }
          if (level > 0 && page.entries[0]?.[0] !== page.low) return `index page ${id} does not begin with its low key`;
          if (level > 0 || tree === CATALOGUE)
            for (const [key, value] of page.entries) below.push([key, childOf(value)]);
          left = page;
        }
        if (used < pointers.length) return `an entry leads to page ${pointers[used]![1]}, which is not in its level`;
        if (left?.isUnlinked === true) return `the last page of level ${level} waits for a link`;
        pointers = below;
      }
      for (const [, root] of pointers) roots.push(root);
    }
    return seen.size === pages.size ? null : `page ${[...pages.keys()].find((id) => !seen.has(id))} is in no tree`;
  }
}

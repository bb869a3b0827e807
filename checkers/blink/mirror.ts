/**
 * A copy of all pages of a B-link tree, built from the steps that the database reports. When the database recovers, the
 * copy undoes the steps that the crash lost.
 */
import type { OpenRecord, PageChange, PageImage, StepRecord } from "./record.ts";

export type MirroredPage = PageImage & {
  /** True if this page's right sibling has no entry in the level above. */
  readonly isUnlinked: boolean;
  /** Size of the page's last base record: its keys and values, plus the header and framing. */
  readonly baseBytes: number;
};

/** The earlier state of each page that a step changed, by page id. Undefined means that the page did not exist. */
export type Before = ReadonlyMap<number, MirroredPage | undefined>;

const PAGE_BYTES = 34;
const ENTRY_BYTES = 6;

/** Decodes the child's page id from the value of an index entry (four bytes, big-endian). */
export function childOf(value: string): number {
  return (value.charCodeAt(0) << 24) | (value.charCodeAt(1) << 16) | (value.charCodeAt(2) << 8) | value.charCodeAt(3);
}

function changed(page: MirroredPage | undefined, change: PageChange): MirroredPage | undefined {
  if (change.type === "base") {
    const { image } = change;
    let baseBytes = PAGE_BYTES + image.low.length + image.high.length;
    for (const [key, value] of image.entries) baseBytes += ENTRY_BYTES + key.length + value.length;
    return { ...image, isUnlinked: page?.isUnlinked ?? false, baseBytes };
  }
  if (page === undefined || change.type === "free") return undefined;
  if (change.type !== "put" && change.type !== "remove") return { ...page, isUnlinked: change.type === "unlinked" };
  const entries = page.entries.filter(([key]) => key !== change.key);
  const index = entries.findLastIndex(([key]) => key < change.key) + 1;
  if (change.type === "put") entries.splice(index, 0, [change.key, change.value]);
  return { ...page, entries };
}

export class Mirror {
  readonly pages: Map<number, MirroredPage> = new Map();
  directory = "";
  baseBytes = 0;
  #history: { readonly end: number; readonly before: Before }[] = [];

  step({ end, changes }: StepRecord): Before {
    const before = new Map<number, MirroredPage | undefined>();
    for (const change of changes) {
      if (change.type === "other") continue;
      const page = this.pages.get(change.page);
      if (!before.has(change.page)) before.set(change.page, page);
      this.#set(change.page, changed(page, change));
    }
    this.#history.push({ end, before });
    return before;
  }

  open({ directory, end }: OpenRecord): void {
    const kept = directory === this.directory ? end : 0;
    this.directory = directory;
    while ((this.#history.at(-1)?.end ?? 0) > kept)
      for (const [id, page] of this.#history.pop()!.before) this.#set(id, page);
  }

  #set(id: number, page: MirroredPage | undefined): void {
    this.baseBytes += (page?.baseBytes ?? 0) - (this.pages.get(id)?.baseBytes ?? 0);
    if (page === undefined) this.pages.delete(id);
    else this.pages.set(id, page);
  }
}

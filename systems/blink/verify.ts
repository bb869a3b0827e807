/** Checks the structure of all trees, level by level. No other operation may change them meanwhile. */
import { getU32 } from "../kit/bytes.ts";
import { CATALOGUE, DEFAULT_TREE } from "./engine.ts";
import { corruption } from "./files.ts";
import { NO_BYTES } from "./page-builder.ts";
import { compareKeys, type Page } from "./page.ts";
import type { Pages } from "./pages.ts";

type Pointer = { readonly key: Uint8Array; readonly id: number };

export async function verifyTrees(pages: Pages): Promise<void> {
  const { table } = pages;
  const seen = new Uint8Array(table.size);
  const named = await verifyTree(pages, CATALOGUE, seen);
  for (const root of [DEFAULT_TREE, ...named.map(({ id }) => id)]) await verifyTree(pages, root, seen);
  for (let id = 1; id < table.size; id++)
    if (table.head[id] !== 0 && seen[id] === 0) throw damage(pages, id, "is in no tree");
}

function damage({ context }: Pages, id: number, problem: string): Error {
  return corruption(`Page ${id} in ${context.directory} ${problem}.`);
}

/**
 * Checks one tree, and marks its pages in `seen`. Returns the roots that it lists if it is the catalogue, or else [].
 */
async function verifyTree(pages: Pages, tree: number, seen: Uint8Array): Promise<Pointer[]> {
  let pointers: Pointer[] = [{ key: NO_BYTES, id: tree }];
  for (let level = (await pages.load(tree, false))?.level ?? 0; level >= 0; level--) {
    const below: Pointer[] = [];
    let used = 0;
    let left: Page | undefined;
    for (let id = pointers[0]?.id ?? 0; id !== 0; id = left.right) {
      const page = await pages.load(id, false);
      if (page === undefined || seen[id] === 1) throw damage(pages, id, "is free, or is reached twice");
      seen[id] = 1;
      if (page.tree !== tree || page.level !== level) throw damage(pages, id, "is in the wrong tree or level");
      if (compareKeys(page.low, left?.high ?? NO_BYTES) !== 0)
        throw damage(pages, id, "does not begin where its left sibling ends");
      if (!page.hasOrderedKeys()) throw damage(pages, id, "has keys out of order or outside its range");
      if (left === undefined || !pages.isUnlinked(left.id)) {
        const pointer = pointers[used++];
        if (pointer?.id !== id || compareKeys(pointer.key, page.low) !== 0)
          throw damage(pages, id, "lacks its entry in the level above");
      }
      if (level > 0 || tree === CATALOGUE)
        for (let i = 0; i < page.count; i++)
          below.push({ key: new Uint8Array(page.key(i)), id: getU32(page.value(i), 0) });
      left = page;
    }
    if (used < pointers.length)
      throw damage(pages, pointers[used]!.id, "has an entry that its siblings do not confirm");
    pointers = below;
  }
  return pointers;
}

/**
 * The specification of a movable tree. A read must equal the result of applying the replica's moves in timestamp order,
 * skipping any move that would put a node below itself (Kleppmann et al. 2021, "A highly-available move operation for
 * replicated trees"). So every node that was ever placed appears once, under one parent, and there is no cycle. Deleted
 * nodes are children of the trash node.
 */
import type { PlainJson } from "../history.ts";
import type { CrdtSpec, UpdateRecord } from "./record.ts";
import { compareText } from "../values.ts";
import { compareStamps, checkStamps, type Stamp } from "./sets.ts";

/** The details that a replica records for a tree move. For a deletion, `parent` is the trash node. */
type MoveRecord = readonly [time: number, actor: string, parent: string, meta: string];
type TreeView = readonly (readonly [node: string, parent: string, meta: string])[];

const ROOT = "root";

const toldOf = ({ told }: Pick<UpdateRecord, "told">): MoveRecord => told as unknown as MoveRecord;
const orderOf = (update: UpdateRecord): Stamp => [toldOf(update)[0], toldOf(update)[1]];

export const moveTreeSpec: CrdtSpec = {
  name: "move-tree",
  judge: (view, value) => {
    const broken = findBrokenShape(value as unknown as TreeView);
    if (broken !== null || view.unanswered.length > 0) return broken;
    const expected = JSON.stringify(replay(view.updates));
    const found = JSON.stringify(value);
    return found === expected ? null : `shows ${found}, expected ${expected}`;
  },
  expected: (view) => replay(view.updates),
  timeOf: (update) => toldOf(update)[0],
  judgeUpdates: checkStamps,
  judgeDeclined: ({ call }, { updates }) => {
    const places = placesOf(updates);
    const parentOf = (node: string): string | undefined => places.get(node)?.[0];
    const node = call.key ?? "";
    if (call.f === "remove") return isAtOrBelow(parentOf, node, ROOT) ? `held ${node} in its tree` : null;
    const parent = (call.value as readonly string[])[0] ?? "";
    return isAtOrBelow(parentOf, parent, node) ? null : `could move ${node} under ${parent} without creating a cycle`;
  },
};

function replay(updates: readonly UpdateRecord[]): PlainJson {
  const places = placesOf(updates);
  return [...places].sort((a, b) => compareText(a[0], b[0])).map(([node, [parent, meta]]) => [node, parent, meta]);
}

function placesOf(updates: readonly UpdateRecord[]): ReadonlyMap<string, readonly [parent: string, meta: string]> {
  const places = new Map<string, readonly [parent: string, meta: string]>();
  const ordered = [...updates].sort((a, b) => compareStamps(orderOf(a), orderOf(b)));
  for (const update of ordered) {
    const child = update.call.key ?? "";
    const [, , parent, meta] = toldOf(update);
    if (!isAtOrBelow((node) => places.get(node)?.[0], parent, child)) places.set(child, [parent, meta]);
  }
  return places;
}

/** True when `node` is `ancestor` or below it. */
function isAtOrBelow(parentOf: (node: string) => string | undefined, node: string, ancestor: string): boolean {
  for (let at: string | undefined = node; at !== undefined; at = parentOf(at)) if (at === ancestor) return true;
  return false;
}

/**
 * Describes a node that appears twice in the tree or that leads into a cycle. Returns null if the tree is well formed.
 */
function findBrokenShape(shown: TreeView): string | null {
  const parents = new Map<string, string>();
  for (const [node, parent] of shown) {
    if (parents.has(node)) return `shows node ${node} twice`;
    parents.set(node, parent);
  }
  for (const node of parents.keys()) {
    let steps = 0;
    for (let at = parents.get(node); at !== undefined; at = parents.get(at)) {
      if (++steps > parents.size) return `shows node ${node} in a cycle`;
    }
  }
  return null;
}

/**
 * Rules for routing: a node's routes and reachable set must follow from the membership records that it holds. Any
 * shortest path is accepted.
 */
import type { Branch, Numbers, RouteAnswers } from "./boundary.ts";
import { rateLimit } from "./deadlines.ts";
import type { NodeModel } from "./node.ts";
import { matches, sorted, without } from "./values.ts";

export type RouteLimits = Numbers<"advertiseBurst" | "advertiseUs">;

export function routeRules(node: NodeModel, limits: RouteLimits): void {
  const obligations = node.obligations("membership-routing");
  let change = {};

  node.on("reach", ({ before, after }) => {
    obligations.same(after, reachOf(node), "advertised wrong reachable nodes");
    change = { added: without(after, before), removed: without(before, after) };
  });
  node.on("reachChanged", (notified) =>
    obligations.same(notified, change, "told its listener a wrong change of the nodes that it reaches"),
  );

  node.on("routed", (query) => {
    const { root, node: target, answers } = query;
    const wrong = (name: string): string => `gave a wrong answer (${name}) about ${target} from ${root}`;
    const distances = distancesFrom(node, root);
    const reach = reachOf(node);
    const known = sorted(node.records.keys());
    const expected = {
      isReachable: reach.includes(target),
      distance: distances.get(target) ?? null,
      unreachable: without(known, reach),
      advertised: node.advertised,
      records: known.flatMap((name) => node.records.get(name) ?? []),
      size: known.length,
    };
    for (const name of Object.keys(expected) as (keyof typeof expected)[])
      obligations.equal(answers[name], expected[name], wrong(name));
    const flawed = flawedPath(node, query, distances);
    if (flawed !== null) obligations.fail(wrong(flawed));
  });

  advertisementRules(node, limits);
}

/** The number of hops to each node that the root reaches. */
function distancesFrom({ records }: NodeModel, root: string): Map<string, number> {
  const distances = new Map([[root, 0]]);
  for (const [from, hops] of distances)
    for (const to of records.get(from)?.activeView ?? []) if (!distances.has(to)) distances.set(to, hops + 1);
  return distances;
}

function reachOf(node: NodeModel): string[] {
  return sorted(distancesFrom(node, node.self).keys());
}

/**
 * Returns the name of the first query result ("path", "tree" or "children") that does not match shortest paths, or
 * null.
 */
function flawedPath(node: NodeModel, query: RouteAnswers, distances: ReadonlyMap<string, number>): string | null {
  const { root, node: target } = query;
  const { path, tree, children } = query.answers;
  const isHop = (from: string, to: string): boolean =>
    node.records.get(from)?.activeView.includes(to) === true && distances.get(from) === (distances.get(to) ?? 0) - 1;

  const isPath = path?.[0] === root && path.at(-1) === target && path.slice(1).every((to, i) => isHop(path[i]!, to));
  if (distances.has(target) ? !isPath : path !== null) return "path";

  const branches: Branch[] = tree?.node === root ? [tree] : [];
  for (const branch of branches) {
    if (!branch.children.every((child) => isHop(branch.node, child.node))) return "tree";
    branches.push(...branch.children);
  }
  if (!matches(sorted(branches.map((branch) => branch.node)), sorted(distances.keys()))) return "tree";

  const below = branches.find((branch) => branch.node === target)?.children.map((child) => child.node) ?? [];
  return matches(children, below, true) ? null : "children";
}

/**
 * Checks that changes of reachability are reported in time, and at no more than the documented rate. The rate is
 * checked here because cost measurements do not count calls of listeners.
 */
function advertisementRules(node: NodeModel, { advertiseBurst, advertiseUs }: RouteLimits): void {
  const obligations = node.obligations("membership-routing");
  const advertise = obligations.deadlines(() => "advertise a change of the nodes that it reaches");
  const isTooFast = rateLimit({ burst: advertiseBurst, everyUs: advertiseUs });

  node.on("record", ({ before, after }) => {
    if (before !== undefined && matches(after?.activeView, before.activeView)) return;
    if (matches(reachOf(node), node.advertised, true)) advertise.remove();
    else advertise.expect(advertiseUs);
  });

  node.on("reach", () => {
    advertise.remove();
    if (isTooFast(node.nowUs))
      obligations.fail(`advertised more than ${advertiseBurst} changes at once and one in each ${advertiseUs} us`);
  });
}

/** Routes, reachability and the probe for lost nodes follow from the records that a node holds. */
import type { Branch, Names, Numbers } from "./boundary.ts";
import { pacing } from "./duties.ts";
import type { NodeModel, Rules } from "./node.ts";
import { matches, sorted, without } from "./values.ts";

export type RouteLimits = Numbers<"advertiseBurst" | "advertiseUs">;
export type ProbeLimits = Numbers<"probeUsMin" | "sweepUs"> & { readonly contacts: Names };

/**
 * The breadth-first tree: the parent of each node that the root reaches, in the order of the search. Among equally short
 * ways, it takes that of the tree which the node has `given`.
 */
function parentsOf({ records, hasSlack }: NodeModel, root: string, given?: Branch | null): Map<string, string | null> {
  const parents = new Map<string, string | null>([[root, null]]);
  for (const from of parents.keys())
    for (const to of records.get(from)?.activeView ?? []) if (!parents.has(to)) parents.set(to, from);
  const depthOf = (name: string | null | undefined): number => (name == null ? 0 : 1 + depthOf(parents.get(name)));
  const adopt = ({ node: from, children }: Branch): void => {
    for (const child of children) {
      const isEdge = parents.has(from) && records.get(from)?.activeView.includes(child.node) === true;
      if (isEdge && depthOf(child.node) === depthOf(from) + 1) parents.set(child.node, from);
      adopt(child);
    }
  };
  if (hasSlack && given != null) adopt(given);
  return parents;
}

function reachOf(node: NodeModel): string[] {
  return sorted(parentsOf(node, node.self).keys());
}

export function treeOf(node: NodeModel, root: string, given?: Branch | null): Branch {
  const branches = new Map<string | null, { readonly node: string; readonly children: Branch[] }>();
  for (const [name, parent] of parentsOf(node, root, given)) {
    const branch = { node: name, children: [] };
    branches.set(name, branch);
    branches.get(parent)?.children.push(branch);
  }
  return branches.get(root)!; // the search begins there
}

export function routeRules(node: NodeModel, limits: RouteLimits, probes: ProbeLimits): void {
  const rules = node.rules("membership-routing");
  const obligations = node.obligations("membership-routing");
  const advertise = rules.duties(() => "advertise a change of the nodes that it reaches");
  const notify = rules.duties(() => "call its listener with a change of the nodes that it reaches");
  const probe = rules.duties(() => "probe a node that it does not reach");
  const delayUs = pacing(limits.advertiseBurst, limits.advertiseUs);
  const advertisedUs: number[] = [];
  const probedUs = new Map<string, number>();
  let lastProbeUs = Number.NEGATIVE_INFINITY;
  let change = {};
  let isStarted = false;

  const lostOf = (reach: Names): string[] =>
    without([...new Set([...node.records.keys(), ...node.passive, ...probes.contacts])], reach);
  const reviewProbe = (reach: Names): void => {
    // Candidates come and go without a record, so they cause no duty.
    const isAnyLost = without([...node.records.keys(), ...probes.contacts], reach).length > 0;
    if (isAnyLost) probe.owe(Math.ceil(probes.sweepUs / 2) + 2 * probes.probeUsMin);
    else probe.settle();
  };

  node.on("record", ({ before, after }) => {
    const withinUs = delayUs(node.nowUs);
    if (before !== undefined && matches(after?.activeView, before.activeView)) return;
    const reach = reachOf(node);
    if (matches(reach, node.advertised)) advertise.settle();
    else advertise.owe(withinUs);
    reviewProbe(reach);
  });

  node.on("reach", ({ before, after }) => {
    if (!advertise.settle()) rules.fail("advertised the nodes that it reaches without a change");
    obligations.same(after, reachOf(node), "advertised wrong reachable nodes");
    // One more than the burst may come together, because a pause delays a timer.
    for (const [i, atUs] of advertisedUs.entries()) {
      const gapUs = (advertisedUs.length - i - limits.advertiseBurst - 1) * limits.advertiseUs;
      rules.notBefore(atUs, gapUs, "exceeded its rate of advertisements");
    }
    if (advertisedUs.push(node.nowUs) > 4 * limits.advertiseBurst) advertisedUs.shift();
    change = { added: without(after, before), removed: without(before, after) };
    if (isStarted) notify.owe(0);
  });
  node.on("started", () => {
    isStarted = true;
  });
  node.on("reachChanged", (told) => {
    notify.settle();
    obligations.same(told, change, "told its listener a wrong change of the nodes that it reaches");
  });

  answerRules(node, rules, obligations);

  node.on("recommended", (peer) => {
    const reach = reachOf(node);
    const lost = lostOf(reach);
    if (!lost.includes(peer)) rules.fail(`probed ${peer}, which is not lost`);
    rules.pace(lastProbeUs, Math.max(probes.probeUsMin, probes.sweepUs / 2 / lost.length), "probed a lost node");
    // A node may forget the turn of one that it probed two sweeps ago.
    const turnUs = (name: string): number =>
      Math.max(probedUs.get(name) ?? Number.NEGATIVE_INFINITY, node.nowUs - 2 * probes.sweepUs);
    const earlier = lost.find((other) => turnUs(other) < turnUs(peer));
    if (earlier !== undefined) rules.fail(`probed ${peer} again before ${earlier}`);
    lastProbeUs = node.nowUs;
    probedUs.set(peer, node.nowUs);
    probe.settle();
    reviewProbe(reach);
  });
}

function answerRules(node: NodeModel, rules: Rules, obligations: Rules): void {
  node.on("routed", ({ root, node: target, answers }) => {
    const parents = parentsOf(node, root, answers.tree);
    const path: string[] = [];
    for (let at = parents.has(target) ? target : null; at !== null; at = parents.get(at) ?? null) path.unshift(at);
    const reach = reachOf(node);
    const known = sorted(node.records.keys());
    const expected: typeof answers = {
      isReachable: reach.includes(target),
      path: path.length === 0 ? null : path,
      distance: path.length === 0 ? null : path.length - 1,
      children: [...parents.keys()].filter((name) => parents.get(name) === target),
      tree: treeOf(node, root, answers.tree),
      unreachable: without(known, reach),
      advertised: node.advertised,
      records: known.flatMap((name) => node.records.get(name) ?? []),
      size: known.length,
    };
    for (const name of Object.keys(expected) as (keyof typeof answers)[]) {
      const what = `gave a wrong answer (${name}) about ${target} from ${root}`;
      if (name === "children" || name === "tree") rules.same(answers[name], expected[name], what);
      else (name === "path" ? rules : obligations).equal(answers[name], expected[name], what);
    }
  });
}

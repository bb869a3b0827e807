/**
 * The liveness condition `ranges-settled`. After healing, and without new operations, every range must finish its
 * changes and be fully replicated, the cluster must be balanced, and no obsolete replica or file may remain.
 */
import type { RangeLayout } from "../../checkers/ranges/layout.ts";
import type { DescriptorRecord, RangeNodeRecord, ReplicaView } from "../../checkers/ranges/record.ts";
import type { RangeRecords } from "../../checkers/ranges/records.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Eventually } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { DATA_START, METADATA_RANGE } from "../../systems/ranges/descriptor.ts";
import { PREFIXES } from "../../systems/ranges/keys.ts";
import { FOLDER } from "../../systems/ranges/registry.ts";
import type { AnyService } from "../../systems/ranges/service.ts";
import { boundaryOf, type LiveNodes, rowsOf } from "./nodes.ts";
import { REPLICAS, type RangesContext, rangeLimits } from "./settings.ts";

export const SETTLED_US_MAX = 30_000_000;

type Watched = { readonly layout: RangeLayout; readonly services: readonly AnyService[]; readonly nodes: LiveNodes };
type Replica = ReplicaView & { readonly host: string };
type MetadataRow = { readonly descriptor?: DescriptorRecord; readonly store?: number; readonly isLeaving?: boolean };

/** A snapshot of the whole cluster, against which the liveness conditions are evaluated. */
type View = {
  readonly control: Control;
  readonly context: RangesContext;
  readonly services: readonly AnyService[];
  readonly descriptors: readonly DescriptorRecord[];
  readonly nodes: readonly RangeNodeRecord[];
  readonly replicas: readonly Replica[];
  readonly metadata: ReadonlyMap<string, MetadataRow>;
  /**
   * The log index that all replicas of the metadata range must reach. That log never stops growing, so the goal is
   * fixed at the leader's index when it is first checked.
   */
  readonly metadataGoal: { index?: number };
  /** The number of lease periods that have started and not ended, keyed by "host incarnation". */
  readonly periods: ReadonlyMap<string, number>;
  /** The names of the running nodes that are not leaving the cluster. */
  readonly usable: readonly string[];
};

/**
 * The conditions for a settled cluster. Each returns a description of the problem or undefined, and assumes that the
 * earlier conditions hold. The expensive checks come last.
 */
const CONDITIONS: readonly ((view: View) => string | undefined)[] = [
  (view) => firstOf(view.descriptors, (range) => prefixed(`range ${range.id} `, unfinishedWork(range, view))),
  (view) => firstOf(view.descriptors, (range) => prefixed(`range ${range.id} `, misplacement(range, view))),
  strayReplica,
  wrongMetadata,
  wrongSizes,
  imbalance,
  leftovers,
  (view) => firstOf(view.descriptors, (range) => prefixed(`range ${range.id} `, divergence(range, view))),
];

export function settledRanges(control: Control, context: RangesContext, watched: Watched): Eventually {
  const metadataGoal = {};
  const periods = new Map<string, number>();
  listenTo<RangeRecords>(control, {
    "ranges.tenure": ({ host, isOpen }, { incarnation }) =>
      void periods.set(`${host} ${incarnation}`, (periods.get(`${host} ${incarnation}`) ?? 0) + (isOpen ? 1 : -1)),
  });
  const pending = (): string | null => {
    const nodes = watched.nodes();
    const metadata = rowsOf<MetadataRow>(watched.nodes, PREFIXES.metadata);
    const view: View = {
      control,
      context,
      services: watched.services,
      descriptors: [...watched.layout.ranges.values()].map(({ descriptor }) => descriptor),
      nodes,
      replicas: nodes.flatMap(({ host, inspect }) => inspect().map((replica) => ({ ...replica, host }))),
      metadata,
      metadataGoal,
      periods,
      usable: nodes.map(({ host }) => host).filter((host) => metadata.get(`n${host}`)?.isLeaving !== true),
    };
    return firstOf(CONDITIONS, (condition) => condition(view)) ?? null;
  };
  return { name: "ranges-settled", withinUs: SETTLED_US_MAX, pending };
}

function firstOf<T>(items: readonly T[], problemOf: (item: T) => string | undefined): string | undefined {
  for (const item of items) {
    const problem = problemOf(item);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

function prefixed(prefix: string, problem: string | undefined): string | undefined {
  return problem === undefined ? undefined : prefix + problem;
}

function unfinishedWork({ id, members }: DescriptorRecord, view: View): string | undefined {
  const replicas = view.replicas.filter(({ range }) => range === id);
  const leader = replicas.find(({ isLeader }) => isLeader);
  if (leader?.state == null) return "has no leader";
  const { underWay, index } = leader.state;
  if (underWay !== null) return `has not finished a ${underWay}`;
  if (!leader.isServing) return "has no leaseholder";
  const { voters, learners } = leader;
  if (learners.length > 0 || voters.length !== members.length || !members.every(({ id }) => voters.includes(id)))
    return "has other members than its Raft group";
  if (id === METADATA_RANGE) view.metadataGoal.index ??= index;
  const goal = id === METADATA_RANGE ? view.metadataGoal.index! : index;
  return firstOf(replicas, ({ member, host, state }) => {
    if (!voters.includes(member)) return `has a removed replica on ${host}`;
    return state !== null && state.index >= goal ? undefined : `has a replica on ${host} that is not up to date`;
  });
}

function misplacement({ id, members }: DescriptorRecord, { replicas, usable }: View): string | undefined {
  const own = replicas.filter(({ range }) => range === id);
  if (members.length > REPLICAS || new Set(members.map(({ node }) => node)).size < members.length)
    return "has too many members, or two on one node";
  const count = own.filter(({ host }) => usable.includes(host)).length;
  return count < Math.min(REPLICAS, usable.length) ? `has only ${count} replicas on live nodes that stay` : undefined;
}

function divergence({ id }: DescriptorRecord, { replicas }: View): string | undefined {
  const own = replicas.filter(({ range }) => range === id);
  const states = new Set(own.map(({ state }) => `${state!.index} ${state!.checksum()}`));
  return states.size === new Set(own.map(({ state }) => state!.index)).size ? undefined : "has replicas that differ";
}

function strayReplica({ replicas, descriptors }: View): string | undefined {
  const stray = replicas.find(({ range }) => !descriptors.some(({ id }) => id === range));
  return stray && `${stray.host} keeps a replica of range ${stray.range}, which was merged`;
}

function leftovers({ control, nodes, replicas, periods }: View): string | undefined {
  return firstOf(nodes, ({ host, store }) => {
    const served = replicas.filter((replica) => replica.host === host && replica.isServing).length;
    if ((periods.get(`${host} ${control.host(host).incarnationNumber}`) ?? 0) > served)
      return `${host} has not ended its tenure of a range that it no longer leads`;
    const folders = replicas.filter((replica) => replica.host === host).map(({ folder }) => `${folder}/`);
    const isStray = ({ path }: { readonly path: string }): boolean =>
      path.startsWith(`${FOLDER}/${store}-`) && !folders.some((folder) => path.startsWith(folder));
    return control.host(host).disk.fileSizes().some(isStray) ? `${host} keeps files of a removed replica` : undefined;
  });
}

function wrongMetadata({ control, context, nodes, descriptors, metadata }: View): string | undefined {
  const stored = [...metadata.values()].flatMap(({ descriptor }) => descriptor ?? []);
  const isStored = ({ id, revision }: DescriptorRecord): boolean =>
    stored.some((other) => other.id === id && other.revision === revision);
  if (stored.length !== descriptors.length || !descriptors.every(isStored))
    return "the metadata range has outdated descriptors";
  return firstOf(context.nodes, (name) => {
    const node = nodes.find(({ host }) => host === name);
    if (node !== undefined)
      return metadata.get(`n${name}`)?.store === node.store ? undefined : `the metadata range does not know ${name}`;
    const isExcused = control.stateOf(name) === "down" || control.host(name).disk.hasLastingHarm;
    return isExcused || control.quarantined.has(name) ? undefined : `${name} has not started`;
  });
}

function wrongSizes({ context, services, replicas }: View): string | undefined {
  const { splitBytes, mergeBytes } = rangeLimits(context);
  const states = replicas.flatMap(({ isLeader, state }) =>
    isLeader && state!.descriptor.start >= DATA_START ? state! : [],
  );
  return firstOf(states, ({ descriptor, bytes, rows }) => {
    if (bytes > splitBytes && new Set(rows().map(([key]) => boundaryOf(services, key))).size > 1)
      return `range ${descriptor.id} is too large, and has not split`;
    const right = states.find((other) => other.descriptor.start === descriptor.end);
    const isSmall = right !== undefined && bytes + right.bytes < mergeBytes;
    return isSmall ? `range ${descriptor.id} and its neighbour are small, and have not merged` : undefined;
  });
}

function imbalance({ context, replicas, usable }: View): string | undefined {
  if (!context.settings.isBalancing) return undefined;
  const on = (node: string): Replica[] => replicas.filter(({ host }) => host === node);
  const leases = (node: string): Replica[] => on(node).filter(({ isLeader }) => isLeader);
  return firstOf(usable, (full) =>
    firstOf(usable, (empty) => {
      if (on(full).length > on(empty).length + 1) return `${full} has at least two replicas more than ${empty}`;
      const canGive = leases(full).some((lease) => on(empty).some(({ range }) => range === lease.range));
      const isUneven = canGive && leases(full).length > leases(empty).length + 1;
      return isUneven ? `${full} has at least two leases more than ${empty}` : undefined;
    }),
  );
}

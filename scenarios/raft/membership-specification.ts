/**
 * Translates a run with membership changes into a behaviour of tla/specs/raft/RaftMembershipTrace.tla. It extends the
 * translation in specification.ts with changes of the configuration.
 *
 * A host that has lost its disk rejoins under a new member id, and ids are sparse. The specification needs a fixed set
 * of nodes, so members are renumbered in order of appearance, up to `MEMBERS_MAX`.
 */
import type { RaftConfigurationRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext, Specification } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { FollowerMatch } from "../../systems/raft/leader.ts";
import type { NodeId } from "../../systems/raft/message.ts";
import { type RaftStep, STEP_ARGUMENTS } from "../../systems/raft/step.ts";
import type { Observation } from "../../tla/index.ts";
import {
  countedFrom,
  type FirstPosition,
  groupOf,
  type ObservedStep,
  RAFT_MAPPING,
  raftConfig,
  stepReader,
} from "./specification.ts";

/**
 * Maximum number of distinct members in the specification. A run is too short to reach it, because a host must be
 * replaced in its group before it can lose its disk again.
 */
const MEMBERS_MAX = 16;

/** The names in `STEP_ARGUMENTS` whose values are member ids, and must therefore be renumbered. */
const MEMBER_ARGUMENTS: ReadonlySet<string> = new Set(["to", "from", "candidate", "vote"]);

/** Steps after which a node's configuration is compared with the specification. */
const COMPARED_STEPS: ReadonlySet<string> = new Set(["boot", "install", "timeout", "polled-timeout", "become-leader"]);

/**
 * Returns the TLA+ specification for runs with membership changes. `founders` is the number of nodes in the initial
 * group, and `first` the position of its first snapshot, if it starts with one.
 */
export function membershipSpecification(founders: number, first?: FirstPosition): Specification {
  const action = (name: string) => ({ kind: "action", action: name }) as const;
  return {
    folder: "raft",
    module: "RaftMembershipTrace",
    config: () =>
      raftConfig("MembershipSpec", MEMBERS_MAX, [
        `CONSTANT Founder = {${Array.from({ length: founders }, (_, i) => i + 1).join(", ")}}`,
        "CONSTANT IsQuorum <- IsMemberQuorum",
      ]),
    mapping: {
      ...RAFT_MAPPING,
      events: {
        ...RAFT_MAPPING.events,
        timeout: action("MemberTimeout"),
        "polled-timeout": action("MemberPolledTimeout"),
        "change-group": action("ChangeGroup"),
        "know-group": action("KnowGroup"),
        follow: action("Follow"),
        "too-many-members": { kind: "unknown", reason: `the run had more than ${MEMBERS_MAX} distinct members` },
      },
    },
    observe: (control, context, report) => observeMembers(control, context, report, first),
    isBatched: true,
  };
}

function observeMembers(
  control: Control,
  { nodes }: ScenarioContext,
  report: (observation: Observation) => void,
  first: FirstPosition | undefined,
): void {
  const { read } = memberReader(
    nodes.map((_, i) => i + 1),
    report,
  );
  const silent = new Set<string>();
  report({ event: "start" });
  listenTo<{ readonly "raft.step": RaftStep }>(control, {
    "raft.step": (step, { host }) => {
      // Ignore a host that boots in quarantine after undetectable disk damage, because its messages are dropped. A
      // wiped host needs no such exception, since it rejoins as a new member.
      if (step.name === "boot" && control.quarantined.has(host)) silent.add(host);
      // Do not report the installation of the group's first snapshot. That snapshot corresponds to the specification's
      // empty log, so installing it is no step of the specification.
      const isFirstInstall = step.name === "install" && step.args[0] === first?.index;
      if (!silent.has(host) && !isFirstInstall) read(countedFrom(first, step));
    },
  });
}

export type MemberReader = { readonly numberOf: (id: NodeId) => number; readonly read: (step: RaftStep) => void };

/**
 * Returns a reader that translates one group's protocol steps into observations for the specification. The members in
 * `first` are numbered from 1, and others follow in order of appearance.
 */
export function memberReader(first: readonly NodeId[], report: (observation: Observation) => void): MemberReader {
  const numbers = new Map<NodeId, number>([[0, 0], ...first.map((id, i) => [id, i + 1] as const)]);
  const numberOf = (id: NodeId): number => {
    if (!numbers.has(id)) numbers.set(id, numbers.size);
    return numbers.get(id)!; // The previous line ensures the entry.
  };
  const readStep = stepReader(MEMBERS_MAX);
  const seen = new Map<NodeId, RaftStep>();
  const read = (original: RaftStep): void => {
    const before = seen.get(original.node);
    seen.set(original.node, original);
    const step = renumbered(original, numberOf);
    const group = isGroupCompared(original, before) ? renumberedGroup(original.configuration, numberOf) : undefined;
    // The map also has an entry for the id 0, which means no member.
    if (numbers.size - 1 > MEMBERS_MAX) {
      report({ event: "too-many-members" });
      return;
    }
    for (const { node: follower } of newFollowers(original, before)) {
      const args = [step.node, numberOf(follower)];
      report({ event: "follow", args, changes: [{ variable: "match", path: args, value: 0 }] });
    }
    report(withGroup(step, readStep(step)));
    if (group !== undefined) report({ event: "know-group", args: [step.node, groupOf(group)] });
  };
  return { numberOf, read };
}

/**
 * Returns the followers that the leader has begun to replicate to in this step. That includes members that were removed
 * and added again.
 */
function newFollowers({ match }: RaftStep, before: RaftStep | undefined): readonly FollowerMatch[] {
  const known = before?.match ?? null;
  if (match === null || known === null) return [];
  return match.filter(({ node }) => !known.some((follower) => follower.node === node));
}

/** Turns the proposal of a configuration entry into the event "change-group". Returns other observations unchanged. */
function withGroup(step: ObservedStep, observation: Observation): Observation {
  const group = step.name === "propose" ? step.log?.entries[0]?.configuration : undefined;
  return group === undefined
    ? observation
    : { ...observation, event: "change-group", args: [step.node, groupOf(group)] };
}

/**
 * Returns true if the node's configuration should be compared with the specification after this step: it may have
 * changed, or the step is one of those in which it matters most.
 */
function isGroupCompared({ name, log, configuration }: RaftStep, before: RaftStep | undefined): boolean {
  return (
    configuration !== before?.configuration ||
    COMPARED_STEPS.has(name) ||
    log?.entries.some((entry) => entry.configuration !== undefined) === true
  );
}

function renumberedGroup(group: RaftConfigurationRecord, numberOf: (id: NodeId) => number): RaftConfigurationRecord {
  const { voters, outgoing, learners } = group;
  return { voters: voters.map(numberOf), outgoing: outgoing.map(numberOf), learners: learners.map(numberOf) };
}

function renumbered(step: RaftStep, numberOf: (id: NodeId) => number): ObservedStep {
  const names: readonly string[] = STEP_ARGUMENTS[step.name];
  return {
    name: step.name,
    term: step.term,
    role: step.role,
    commit: step.commit,
    node: numberOf(step.node),
    vote: numberOf(step.vote),
    args: step.args.map((value, i) => (MEMBER_ARGUMENTS.has(names[i]!) ? numberOf(value) : value)),
    match: step.match?.map(({ node, index }) => ({ node: numberOf(node), index })) ?? null,
    log: step.log && {
      from: step.log.from,
      entries: step.log.entries.map((entry) =>
        entry.configuration === undefined
          ? entry
          : { ...entry, configuration: renumberedGroup(entry.configuration, numberOf) },
      ),
    },
  };
}

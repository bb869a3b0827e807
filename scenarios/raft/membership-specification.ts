/**
 * How a run is read in which members come and go, as a behaviour of tla/specs/raft/RaftMembershipTrace.tla: as
 * specification.ts reads the others, and changes of the group.
 *
 * A host whose disk was lost comes back under an id of its own, and ids are far apart. Here members are numbered as they
 * turn up, up to MEMBERS_MAX: the specification has to know how many there may be.
 */
import type { RaftConfigurationRecord } from "../../checkers/raft/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext, Specification } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { FollowerMatch } from "../../systems/raft/leader.ts";
import type { NodeId } from "../../systems/raft/message.ts";
import { type RaftStep, STEP_ARGUMENTS } from "../../systems/raft/step.ts";
import type { Observation } from "../../tla/index.ts";
import { groupOf, type ObservedStep, RAFT_MAPPING, raftConfig, stepReader } from "./specification.ts";

/** More than a run has room for: a host has to be replaced in its group before its disk is lost again. */
const MEMBERS_MAX = 16;

/** Those of STEP_ARGUMENTS that are members. */
const MEMBER_ARGUMENTS: ReadonlySet<string> = new Set(["to", "from", "candidate", "vote"]);

/** Nodes are asked whom they take for the group after these. */
const ASKING_STEPS: ReadonlySet<string> = new Set(["boot", "install", "timeout", "polled-timeout", "become-leader"]);

/** `founders`: how many of the nodes form the group at its start. */
export function membershipSpecification(founders: number): Specification {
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
    observe: observeMembers,
    isBatched: true,
  };
}

function observeMembers(control: Control, { nodes }: ScenarioContext, tell: (observation: Observation) => void): void {
  const { read } = memberReader(
    nodes.map((_, i) => i + 1),
    tell,
  );
  const silent = new Set<string>();
  tell({ event: "start" });
  listenTo<{ readonly "raft.step": RaftStep }>(control, {
    "raft.step": (step, { host }) => {
      // What is left of a disk that lied speaks to nobody; a disk that was lost belongs to a member that is new.
      if (step.name === "boot" && control.quarantined.has(host)) silent.add(host);
      if (!silent.has(host)) read(step);
    },
  });
}

export type MemberReader = { readonly numberOf: (id: NodeId) => number; readonly read: (step: RaftStep) => void };

/** Reads the steps of one group as observations. The members `first` get the numbers from 1. */
export function memberReader(first: readonly NodeId[], tell: (observation: Observation) => void): MemberReader {
  const numbers = new Map<NodeId, number>([[0, 0], ...first.map((id, i) => [id, i + 1] as const)]);
  const numberOf = (id: NodeId): number => {
    if (!numbers.has(id)) numbers.set(id, numbers.size);
    return numbers.get(id)!; // set above
  };
  const readStep = stepReader(MEMBERS_MAX);
  const seen = new Map<NodeId, RaftStep>();
  const read = (told: RaftStep): void => {
    const before = seen.get(told.node);
    seen.set(told.node, told);
    const step = renumbered(told, numberOf);
    const group = isGroupAsked(told, before) ? renumberedGroup(told.configuration, numberOf) : undefined;
    // Nobody is number 0.
    if (numbers.size - 1 > MEMBERS_MAX) {
      tell({ event: "too-many-members" });
      return;
    }
    for (const { node: follower } of newFollowers(told, before)) {
      const args = [step.node, numberOf(follower)];
      tell({ event: "follow", args, changes: [{ variable: "match", path: args, value: 0 }] });
    }
    tell(withGroup(step, readStep(step)));
    if (group !== undefined) tell({ event: "know-group", args: [step.node, groupOf(group)] });
  };
  return { numberOf, read };
}

/** Those that a leader sends its log to since this step. Who was removed and comes back is among them. */
function newFollowers({ match }: RaftStep, before: RaftStep | undefined): readonly FollowerMatch[] {
  const known = before?.match ?? null;
  if (match === null || known === null) return [];
  return match.filter(({ node }) => !known.some((follower) => follower.node === node));
}

/** A leader that appends who belongs to the group does not propose a value. */
function withGroup(step: ObservedStep, observation: Observation): Observation {
  const group = step.name === "propose" ? step.log?.entries[0]?.configuration : undefined;
  return group === undefined
    ? observation
    : { ...observation, event: "change-group", args: [step.node, groupOf(group)] };
}

/** Whenever it may have changed, and wherever much depends on it. */
function isGroupAsked({ name, log, configuration }: RaftStep, before: RaftStep | undefined): boolean {
  return (
    configuration !== before?.configuration ||
    ASKING_STEPS.has(name) ||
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

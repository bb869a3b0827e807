/**
 * Translates a run of a Raft group into a behaviour of tla/specs/raft/RaftTrace.tla. Each "raft.step" record is one
 * action.
 *
 * After each step, it reports the changes of the node's term, vote, role, log and commit index, and of a leader's match
 * indexes. The specification's other variables model the network and the history. They are ghost variables, which are
 * not observed and which the actions alone update. The disk is a ghost variable too, but each write of a node is
 * compared with the write that the specification expects.
 */
import type { RaftConfigurationRecord, RaftEntryRecord } from "../../checkers/raft/record.ts";
import type { Control } from "../../sim/control.ts";
import { harmOf, isFaultKind } from "../../nemesis/kinds/registry.ts";
import { type RaftStep, STEP_ARGUMENTS, type StepName } from "../../systems/raft/step.ts";
import type { Observation, ObservedChange, PlainValue, TraceMapping } from "../../tla/index.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext, Specification } from "../../run/scenario.ts";
import { firstPositionOf } from "./options.ts";

/** The fields of a Raft protocol step that trace validation uses. */
export type ObservedStep = Pick<
  RaftStep,
  "name" | "node" | "args" | "term" | "vote" | "role" | "commit" | "log" | "match"
>;

type StepMapping = { readonly action: string; readonly args: (step: ObservedStep) => readonly PlainValue[] };

const nodeOnly = ({ node }: ObservedStep): PlainValue[] => [node];
const nodeAndAll = ({ node, args }: ObservedStep): PlainValue[] => [node, ...args];
const action = (name: string, args: StepMapping["args"] = nodeAndAll): StepMapping => ({ action: name, args });

/**
 * Maps each protocol step to its action in the specification, and to the action's arguments. By default these are the
 * node, followed by the step's arguments.
 */
const STEPS: { readonly [name in StepName]: StepMapping } = {
  boot: action("SnapshotRestart", nodeOnly),
  timeout: action("Timeout"),
  poll: action("Poll"),
  "polled-timeout": action("PolledTimeout"),
  back: action("Back"),
  "count-backer": action("CountBacker"),
  "step-down": action("StepDown"),
  resign: action("Resign"),
  "call-vote": action("SendCall", ({ node, args }) => [node, ...args.slice(1)]),
  "grant-vote": action("GrantVote"),
  "send-vote": action("SendVote"),
  "count-vote": action("CountVote"),
  "become-leader": action("BecomeLeader"),
  propose: action("Propose", ({ node, log }) => [node, log?.entries[0]?.hash ?? 0]),
  "send-append": action("SendAppend"),
  "receive-append": action("ReceiveAppend"),
  "send-ack": action("SendAck"),
  "receive-ack": action("ReceiveAck"),
  "receive-reject": action("ReceiveReject"),
  "advance-commit": action("AdvanceCommit"),
  "start-round": action("StartRound", nodeOnly),
  "send-heartbeat": action("SendHeartbeat"),
  "receive-heartbeat": action("ReceiveHeartbeat"),
  "answer-round": action("AnswerRound"),
  "count-round": action("CountRound"),
  "ask-read": action("AskRead"),
  "begin-read": action("BeginRead"),
  "confirm-read": action("ConfirmRead"),
  "lease-read": action("LeaseRead"),
  "serve-read": action("ServeRead"),
  "drop-read": action("DropRead"),
  write: action("WriteBatch"),
  sync: action("Sync", nodeOnly),
  "take-snapshot": action("TakeSnapshot"),
  "snapshot-taken": action("SnapshotTaken"),
  "match-snapshot": action("MatchSnapshot"),
  "begin-install": action("BeginInstall"),
  install: action("Install"),
};

const { "lease-read": LEASE_READ, ...STEPS_WITHOUT_LEASE } = STEPS;

/**
 * The mapping of events to actions for a Raft group without membership changes or lease reads. The mappings for those
 * features extend it.
 */
export const RAFT_MAPPING: TraceMapping = {
  events: {
    start: { kind: "skip" },
    ...Object.fromEntries(
      Object.entries(STEPS_WITHOUT_LEASE).map(([name, step]) => [name, { kind: "action", action: step.action }]),
    ),
  },
  unobserved: "unchanged",
  ghosts: [
    "disk",
    "calls",
    "ballots",
    "claims",
    "held",
    "round",
    "heard",
    "pending",
    "asks",
    "answers",
    "served",
    "chosen",
    "draft",
    "polls",
  ],
  isFramed: true,
  invariantsEvery: 64,
  predicateEvery: 16,
};

/**
 * Returns the TLA+ configuration text for the specification `name` with `count` nodes. `more` lists additional lines.
 */
export function raftConfig(name: string, count: number, more: readonly string[] = []): string {
  return [
    `SPECIFICATION ${name}`,
    `CONSTANT Node = {${Array.from({ length: count }, (_, i) => i + 1).join(", ")}}`,
    "CONSTANTS None = 0 Value = {} Context = {}",
    ...more,
    "INVARIANTS ElectionSafety LeadersHoldChosen CommittedIsChosen ReadsAreFresh",
  ].join("\n");
}

/** The index and term of the snapshot with which a group's log starts. */
export type FirstPosition = { readonly index: number; readonly term: number };

/**
 * Returns the TLA+ specification of a Raft group with fixed members. `first` is the position at which the group's log
 * starts. By default it is derived from the run's settings.
 */
export function raftSpecification(first?: FirstPosition): Specification {
  return {
    folder: "raft",
    module: "RaftTrace",
    config: ({ nodes }) => raftConfig("TraceSpec", nodes.length),
    mapping: RAFT_MAPPING,
    observe: (control, context, report) => observeRaft(control, context, report, first),
    isBatched: true,
  };
}

export const RAFT_SPECIFICATION: Specification = raftSpecification();

/** Extends a Raft specification with the action for reads under a lease, for groups with `hasLeaseReads`. */
export function withLeaseReads({ mapping, ...rest }: Specification): Specification {
  const events = { ...mapping.events, "lease-read": { kind: "action", action: LEASE_READ.action } } as const;
  return { ...rest, mapping: { ...mapping, events } };
}

/** Extends a Raft specification so that a node's first boot after a disk repair is the action RepairedRestart. */
export function withRepairs(raft: Specification, first?: FirstPosition): Specification {
  const events = { ...raft.mapping.events, "repaired-boot": { kind: "action", action: "RepairedRestart" } } as const;
  return {
    ...raft,
    mapping: { ...raft.mapping, events },
    observe: (control, context, report) => {
      const repaired = new Set<string>();
      let boot: RaftStep | null = null;
      // Register these listeners first, so that they see each step before `raft.observe` translates it.
      listenTo<{ readonly "raft.step": RaftStep; readonly "raft.repaired": object }>(control, {
        "raft.repaired": (_, { host }) => void repaired.add(host),
        "raft.step": (step, { host }) => {
          boot = step.name === "boot" && repaired.delete(host) ? countedFrom(first, step) : null;
        },
      });
      raft.observe(control, context, (observation) => {
        if (boot === null || observation.event !== "boot") return report(observation);
        const [baseIndex = 0] = boot.args;
        report({ ...observation, event: "repaired-boot", args: [...(observation.args ?? []), baseIndex, boot.term] });
      });
    },
  };
}

function observeRaft(
  control: Control,
  context: ScenarioContext,
  report: (observation: Observation) => void,
  first: FirstPosition | undefined = firstPositionOf(context.settings),
): void {
  const read = stepReader(context.nodes.length);
  const silent = new Set<string>();
  report({ event: "start" });
  listenTo<{ readonly "raft.step": RaftStep }>(control, {
    "raft.step": (step, { host }) => {
      // Ignore a node from its first boot after undetectable disk damage. It is quarantined, so no peer receives its
      // messages.
      if (step.name === "boot" && hasUndetectableDamage(control, host)) silent.add(host);
      if (!silent.has(host)) report(read(countedFrom(first, step)));
    },
  });
}

/**
 * Shifts a step's indexes and terms down by `first`, the position at which the log starts, because the specification's
 * logs start at index and term 0. A value of 0 means "none", and is not shifted.
 */
export function countedFrom(first: FirstPosition | undefined, step: RaftStep): RaftStep {
  if (first === undefined) return step;
  const index = (value: number): number => value && value - first.index;
  const term = (value: number): number => value && value - first.term;
  const args = STEP_ARGUMENTS[step.name].map((name, i) =>
    (/term$/i.test(name) ? term : /index$|commit/i.test(name) ? index : Number)(step.args[i]!),
  );
  const entries = step.log?.entries.map((entry) => ({ ...entry, term: term(entry.term) })) ?? [];
  const log = step.log && { from: Math.max(1, index(step.log.from)), entries };
  const match = step.match?.map((it) => ({ ...it, index: index(it.index) })) ?? null;
  return { ...step, args, log, match, term: term(step.term), commit: index(step.commit) };
}

function hasUndetectableDamage(control: Control, host: string): boolean {
  return control
    .host(host)
    .disk.lastingHarm.some(({ kind }) => isFaultKind(kind) && harmOf({ kind }) === "undetectable");
}

/** The state of a node as it was last reported to the specification. */
type Mirror = { term: number; vote: number; role: string; commit: number; match: readonly number[] };

/**
 * Returns a function that translates a protocol step into an observation with the variables that the step changed. The
 * nodes are numbered from 1 to `count`.
 */
export function stepReader(count: number): (step: ObservedStep) => Observation {
  const zeros: readonly number[] = Array.from({ length: count }, () => 0);
  const mirrors: Mirror[] = zeros.map(() => ({ term: 0, vote: 0, role: "follower", commit: 0, match: zeros }));
  return (step) => ({
    event: step.name,
    args: STEPS[step.name].args(step),
    changes: changesOf(step, mirrors[step.node - 1]!, zeros),
  });
}

function changesOf(step: ObservedStep, mirror: Mirror, zeros: readonly number[]): ObservedChange[] {
  const { node, term, vote, commit, log } = step;
  const changes: ObservedChange[] = [];
  const path = [node];
  // The specification treats a pre-candidate as a follower.
  const role = step.role === "pre-candidate" ? "follower" : step.role;
  if (term !== mirror.term) changes.push({ variable: "term", path, value: (mirror.term = term) });
  if (vote !== mirror.vote) changes.push({ variable: "vote", path, value: (mirror.vote = vote) });
  if (role !== mirror.role) changes.push({ variable: "role", path, value: (mirror.role = role) });
  if (commit !== mirror.commit) changes.push({ variable: "commit", path, value: (mirror.commit = commit) });
  const match = matchOf(step, mirror.match, zeros);
  if (match !== mirror.match && match.some((index, i) => index !== mirror.match[i]))
    changes.push({ variable: "match", path, value: (mirror.match = match) });
  if (log !== null) {
    const value = log.entries.map(entryOf);
    // After a boot or the installation of a snapshot, the entries before `log.from` are compacted. Only the
    // specification still has them.
    const before = step.name === "boot" || step.name === "install" ? "not seen" : "as it was";
    changes.push({ variable: "log", path, from: log.from, value, before });
  }
  return changes;
}

function entryOf({ term, hash, configuration }: RaftEntryRecord): PlainValue {
  return configuration === undefined ? { term, value: hash } : { term, group: groupOf(configuration) };
}

/** Converts a Raft configuration to its value in the specification. */
export function groupOf({ voters, outgoing, learners }: RaftConfigurationRecord): PlainValue {
  return { voters: new Set(voters), outgoing: new Set(outgoing), learners: new Set(learners) };
}

/**
 * Returns a leader's match indexes as an array by node, or all zeros if the node does not lead. The leader's own entry
 * stays 0, and removed followers keep their last value.
 */
function matchOf({ match }: ObservedStep, before: readonly number[], zeros: readonly number[]): readonly number[] {
  if (match === null) return zeros;
  if (match.every(({ node, index }) => before[node - 1] === index)) return before;
  const known = [...before];
  for (const { node, index } of match) known[node - 1] = index;
  return known;
}

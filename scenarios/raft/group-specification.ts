/** Validates each Raft group of nested hosts as a separate behavior of tla/specs/raft/RaftGroupTrace.tla. */
import { listenTo } from "../../run/monitors.ts";
import type { Specification } from "../../run/scenario.ts";
import type { Nested } from "../../systems/kit/nested-host.ts";
import type { NodeId } from "../../systems/raft/message.ts";
import type { RaftStep } from "../../systems/raft/step.ts";
import type { Observation } from "../../tla/index.ts";
import { memberReader, membershipSpecification } from "./membership-specification.ts";
import { groupOf, RAFT_SPECIFICATION, withLeaseReads } from "./specification.ts";

export type GroupsSpecificationOptions = {
  /**
   * The number of founding members of each group that is started without a `firstState`. Omit it if all groups have a
   * `firstState`.
   */
  readonly founders?: number;
  /** Whether groups may serve reads under a lease. Default: false. */
  readonly hasLeaseReads?: boolean;
};

type Report = (observation: Observation) => void;

/**
 * Returns the TLA+ specification for runs with many Raft groups. Validation of a group stops once it has had more
 * distinct members than the specification has nodes.
 */
export function groupsSpecification(options: GroupsSpecificationOptions = {}): Specification {
  const { founders = 0, hasLeaseReads = false } = options;
  const base = membershipSpecification(founders);
  const events = {
    ...(hasLeaseReads ? withLeaseReads(RAFT_SPECIFICATION).mapping.events : {}),
    ...base.mapping.events,
    found: { kind: "action", action: "Found" },
    "too-many-members": { kind: "skip" },
  } as const;
  return {
    ...base,
    module: "RaftGroupTrace",
    mapping: { ...base.mapping, events },
    observe: (control, _context, report) => {
      const readers = new Map<string, (step: RaftStep) => void>();
      const silent = new Set<string>();
      listenTo<{ readonly "nested/raft.step": Nested<RaftStep> }>(control, {
        "nested/raft.step": ({ label, data: step }, { host }) => {
          if (step.name === "boot" && control.quarantined.has(host)) silent.add(`${label} ${host}`);
          if (silent.size > 0 && silent.has(`${label} ${host}`)) return;
          // Start validating a group when its first founder boots. Earlier steps are from empty members that wait to be
          // added.
          if (!readers.has(label) && step.configuration.voters.length > 0)
            readers.set(
              label,
              groupReader(step, (observation) => report(observation, label)),
            );
          readers.get(label)?.(step);
        },
      });
    },
  };
}

/**
 * Returns a function that translates one group's protocol steps into events of the specification. `first` is the boot
 * step of the first founder to start.
 */
function groupReader(first: RaftStep, report: Report): (step: RaftStep) => void {
  const { voters } = first.configuration;
  const { numberOf, read } = memberReader(voters, report);
  const unbooted = new Set<NodeId>(voters);
  const group = groupOf({ voters: voters.map(numberOf), outgoing: [], learners: [] });
  report({ event: "start" });
  return (step) => {
    // Report "found" only for a founder that first boots with the initial state. Other founders boot empty, and get
    // that state from the leader.
    if (unbooted.delete(step.node) && step.lastIndex > 0) {
      const path = [numberOf(step.node)];
      const changes = [
        { variable: "term", path, value: 1 },
        { variable: "commit", path, value: 1 },
        { variable: "log", path, value: [{ term: 1, group }] },
      ];
      report({ event: "found", args: [...path, group], changes });
    }
    read(step);
  };
}

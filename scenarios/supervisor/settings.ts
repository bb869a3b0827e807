/** The settings of the supervisor's scenarios, and the roles of their nodes. */
import type { ScenarioContext } from "../../run/scenario.ts";

export const SCHEDULER = "n1";
export const MANAGER = "n2";

export const SUPERVISOR_SETTINGS = {
  nodes: {
    kind: "integer",
    min: 7,
    max: 9,
    about: "n1 is the scheduler, n2 the resource manager, the others are agents",
  },
  clients: { kind: "integer", min: 2, max: 3, about: "client processes" },
  chaosUs: { kind: "integer", min: 5_000_000, max: 7_000_000, about: "length of the chaos phase, in microseconds" },
  size: { kind: "choice", of: [3, 3, 3, 5], about: "the number of members that the scheduler keeps" },
  reseedTimeoutUs: { kind: "integer", min: 300_000, max: 900_000, about: "time without a quorum before a reseed" },
  replaceTimeoutUs: { kind: "integer", min: 600_000, max: 1_200_000, about: "time before a silent member is replaced" },
  fenceTimeoutUs: { kind: "integer", min: 400_000, max: 900_000, about: "time that a reseed waits for silent agents" },
  stalePerMillion: {
    kind: "choice",
    of: [0, 100_000, 400_000],
    about: "how often a survey lacks a report, and how often it repeats old ones",
  },
  latePerMillion: {
    kind: "choice",
    of: [0, 300_000, 1_000_000],
    about: "how often a command arrives again, up to 3 s later",
  },
  isDecoding: { kind: "boolean", truePerMillion: 150_000, about: "nodes decode datagrams, and malformed copies" },
  isOnDisk: {
    kind: "boolean",
    truePerMillion: 700_000,
    inOlderRepros: false,
    about: "members keep their store in an LSM tree, as those of `serve supervisor` do",
  },
  snapshotCount: { kind: "choice", of: [8, 30, 1_000], about: "log entries between two snapshots of a member" },
} as const;

export type SupervisorContext = ScenarioContext<typeof SUPERVISOR_SETTINGS>;

export function agentsOf({ nodes }: Pick<ScenarioContext, "nodes">): readonly string[] {
  return nodes.filter((node) => node !== SCHEDULER && node !== MANAGER);
}

/** The monitors, fault targets and final conditions of the supervisor's scenarios. */
import type { Monitor, Violation } from "../../checkers/monitor.ts";
import { Fleet, type Run } from "../../checkers/supervisor/fleet.ts";
import type { SupervisorRecords, ViewRecord } from "../../checkers/supervisor/record.ts";
import { ReseedMonitor } from "../../checkers/supervisor/reseed-monitor.ts";
import { StepsMonitor } from "../../checkers/supervisor/steps-monitor.ts";
import { watchMonitors } from "../../run/monitors.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { nameOf } from "../../systems/supervisor/driver.ts";
import { peerUrlOf } from "../../systems/supervisor/protocol.ts";
import { agentsOf, type SupervisorContext } from "./settings.ts";

/**
 * The names of the fault targets. `oldest`, `newest` and `all-but-newest` match no host until the first cluster has
 * been complete, so that some copy of the data survives.
 */
export const TARGETS: readonly string[] = [
  "leader",
  "followers",
  "members",
  "joiner",
  "oldest",
  "newest",
  "all-but-newest",
];

/** Time allowed from the end of the reseed timeout until the cluster has its full size again. */
const RECOVERY_US = 30_000_000;

/**
 * Sets up the supervisor's monitors, fault targets and liveness condition. If `mustRecoverInChaos` is true, the cluster
 * must be complete before the chaos phase ends, even if a machine is still down.
 */
export function watchSupervisor(
  control: Control,
  context: SupervisorContext,
  options: WatchOptions,
  mustRecoverInChaos = false,
): Watch {
  const { settings, nodes } = context;
  const fleet = new Fleet();
  const rules = { ...settings, peerUrlOf, revisionBump: 1_000_000_000 };
  const seen = {
    view: null as ViewRecord | null,
    tasks: 0,
    generation: 0,
    wasComplete: false,
    isDue: mustRecoverInChaos,
  };
  const violations: Violation[] = [];
  const progress: Monitor<SupervisorRecords> = {
    name: "supervisor.recovers",
    violations,
    judged: () => fleet.judged(),
    listens: {
      "supervisor.decided": ({ tasks, generation }) => Object.assign(seen, { tasks: tasks.length, generation }),
      "supervisor.round": ({ view }, { timeUs }) => {
        seen.view = view;
        seen.wasComplete ||= view?.phase === "complete";
        if (!seen.isDue || timeUs < chaosEndUs(settings) - 400_000) return;
        seen.isDue = false;
        const missing = missingMembers(fleet.alive(), settings.size);
        if (missing !== null) violations.push({ message: `the loss is not repaired: ${missing}.`, timeUs });
      },
    },
  };
  const monitors = [fleet, new ReseedMonitor(fleet, rules), new StepsMonitor(fleet, rules), progress];
  const hostsOf = (runs: readonly Run[]): readonly string[] => runs.map(({ task }) => task.agent);
  const current = (): readonly Run[] => fleet.alive().filter(({ task }) => task.generation === seen.generation);
  const settled = (): readonly Run[] => (seen.wasComplete ? current() : []);
  const pending = (): string | null => {
    const { view, tasks, generation } = seen;
    const alive = fleet.alive();
    const missing = missingMembers(alive, settings.size);
    if (missing !== null || view?.phase !== "complete")
      return `${missing ?? "all run"}; it waits for ${view?.waitsFor}`;
    const names = alive.map(({ task }) => nameOf(task));
    if (view.members.map(nameOf).join() !== names.join() || view.generation !== generation) return "its view is wrong";
    if (tasks !== alive.length) return `it still has ${tasks} tasks`;
    const files = agentsOf(context).flatMap((agent) =>
      control
        .host(agent)
        .disk.fileSizes()
        .map(({ path }) => path),
    );
    const left = files.find((path) => !names.includes(path.split("/")[2] ?? ""));
    return left === undefined ? null : `${left} is not deleted`;
  };
  // The recovery time counts from the start of the chaos phase, so subtract that phase, but keep at least half.
  const withinUs = settings.reseedTimeoutUs + Math.max(RECOVERY_US - settings.chaosUs, RECOVERY_US / 2);
  return {
    monitors: watchMonitors(control, nodes, options, monitors).monitors,
    silently: [{ name: "full-size", withinUs, pending }],
    targets: {
      leader: () => hostsOf(current().filter(({ raft }) => raft?.role === "leader")),
      followers: () => hostsOf(current().filter(({ raft }) => raft?.role !== "leader")),
      members: () => hostsOf(current()),
      joiner: () => hostsOf(current().slice(-1)),
      oldest: () => hostsOf(settled().slice(0, 1)),
      newest: () => hostsOf(settled().slice(-1)),
      "all-but-newest": () => hostsOf(settled().slice(0, -1)),
    },
    counts: () => ({ tasks: fleet.judged(), reseeds: Math.max(0, seen.generation - 1) }),
    sometimes: () => ({ "supervisor: a cluster is reseeded twice": seen.generation > 2 }),
  };
}

/** Describes what the cluster lacks. Returns null if exactly `size` members run, all as voters of one cluster. */
function missingMembers(alive: readonly Run[], size: number): string | null {
  if (alive.length !== size) return `${alive.length} of ${size} members run`;
  const first = alive[0]!; // `size` is positive, so the list is not empty.
  const outsider = alive.find(({ task, raft }) => {
    const { voters = [], learners = [] } = raft?.configuration ?? {};
    const isVoter = voters.length === size && learners.length === 0 && voters.includes(raft!.node);
    return !isVoter || task.generation !== first.task.generation;
  });
  return outsider === undefined ? null : `${nameOf(outsider.task)} is not one of ${size} voters`;
}

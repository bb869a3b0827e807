/**
 * Provides monitors, fault targets and liveness conditions for many Raft groups on nested hosts, one group per label.
 * watch.ts does the same for a single group.
 */
import type { RaftStateRecord } from "../../checkers/raft/record.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { groupMonitors } from "./group-monitors.ts";
import { GroupStates } from "./group-states.ts";
import { RAFT_SETTINGS } from "./settings.ts";
import { APPLIED_US_MAX, laggards, namesOf, newestLeaders } from "./watch.ts";

/** The settings that enable the expensive Raft monitors in a share of the runs. */
export const GROUP_SETTINGS: Pick<typeof RAFT_SETTINGS, "isWatchedClosely" | "hasInputChecks"> = {
  isWatchedClosely: RAFT_SETTINGS.isWatchedClosely,
  hasInputChecks: RAFT_SETTINGS.hasInputChecks,
};

export type GroupsOptions = {
  /**
   * Additional fault targets. Each maps a target's name to the label of a group, and selects that group's leader: `{
   * "meta-leader": "r1" }`.
   */
  readonly named?: { readonly [target: string]: string };
  /**
   * Returns true if the group with this label must recover after healing, provided that it has a running member. By
   * default, all groups must.
   */
  readonly isDue?: (label: string) => boolean;
};

/**
 * Watches all Raft groups of a run. It provides the fault targets `RAFT_TARGETS`. Each target is resolved in the group
 * that committed most recently among those with a matching member.
 */
export function watchRaftGroups(
  control: Control,
  { nodes, settings }: ScenarioContext<typeof GROUP_SETTINGS>,
  options: WatchOptions,
  { named = {}, isDue = () => true }: GroupsOptions = {},
): Watch {
  const chosen = options.hasMonitors ? groupMonitors(control, settings) : [];
  const { monitors } = watchMonitors(control, nodes, options, chosen);
  const states = new GroupStates(control);
  const target = (choose: (records: readonly RaftStateRecord[]) => string[]) => (): string[] => {
    for (const label of states.labels()) {
      const hosts = choose(states.running(label));
      if (hosts.length > 0) return hosts;
    }
    return [];
  };
  const inRole = (...roles: readonly string[]) =>
    target((records) => namesOf(records.filter(({ role }) => roles.includes(role))));
  const leaders = Object.entries(named).map(([name, label]) => [name, () => newestLeaders(states.running(label))]);
  return {
    targets: {
      leader: target(newestLeaders),
      follower: inRole("follower"),
      candidate: inRole("candidate", "pre-candidate"),
      laggard: target(laggards),
      ...Object.fromEntries(leaders),
    },
    monitors,
    silently: [applied(states, isDue)],
    eventually: [applied(states, isDue)],
    counts: () => ({ ...states.counts }),
  };
}

/**
 * Returns the liveness condition that each group has applied its committed entries at some time. The groups need not do
 * so simultaneously, which background work could prevent forever.
 */
function applied(states: GroupStates, isDue: (label: string) => boolean): Eventually {
  const settled = new Set<string>();
  const pending = (): string | null => {
    let reason: string | null = null;
    for (const label of states.labels()) {
      if (settled.has(label) || !isDue(label)) continue;
      const missing = states.missing(label);
      if (missing === null) settled.add(label);
      else reason ??= `in group ${label}, ${missing}`;
    }
    return reason;
  };
  return { name: "raft-applied", withinUs: APPLIED_US_MAX, pending };
}

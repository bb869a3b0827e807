/** Limits on the open files, sockets and timers that a node of the KV store may hold at the end of a run. */
import type { RaftConfigurationRecord, RaftStateRecord } from "../../checkers/raft/record.ts";
import type { ResourceBounds } from "../../run/leaks.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { membersOf } from "../../systems/raft/configuration.ts";

type Context = Pick<ScenarioContext, "nodes">;

/** For each run with membership changes, the latest configuration of each host. */
const configurations: WeakMap<Context, Map<string, RaftConfigurationRecord>> = new WeakMap();

export function followConfigurations(control: Control, context: Context): void {
  const latest = new Map<string, RaftConfigurationRecord>();
  configurations.set(context, latest);
  listenTo<{ readonly "raft.state": RaftStateRecord }>(control, {
    "raft.state": ({ configuration }, { host }) => void (configuration && latest.set(host, configuration)),
  });
}

/**
 * Returns the limits of one node for the leak check. Raft opens a connection per member, not per host. A member that
 * has lost its disk shares a host with its successor until it is removed. That host then accepts one more connection
 * from every node, and opens one to itself.
 */
export function kvResources(context: Context): ResourceBounds {
  const hosts = context.nodes.length;
  const surpluses = [...(configurations.get(context)?.values() ?? [])].map((configuration) => {
    const members = membersOf(configuration);
    return members.length - new Set(members.map((id) => id % hosts)).size;
  });
  return { files: 2, sockets: 2 + 2 * hosts + Math.max(0, ...surpluses) * (hosts + 1), timers: 2 + hosts };
}

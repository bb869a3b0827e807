/** What a node of the store may hold at the end of a run. */
import type { RaftConfigurationRecord, RaftStateRecord } from "../../checkers/raft/record.ts";
import type { ResourceBounds } from "../../run/leaks.ts";
import { listenTo } from "../../run/monitors.ts";
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import { membersOf } from "../../systems/raft/configuration.ts";

type Context = Pick<ScenarioContext, "nodes">;

/** For each run with a changing group, the latest configuration of each host. */
const configurations: WeakMap<Context, Map<string, RaftConfigurationRecord>> = new WeakMap();

export function followConfigurations(control: Control, context: Context): void {
  const latest = new Map<string, RaftConfigurationRecord>();
  configurations.set(context, latest);
  listenTo<{ readonly "raft.state": RaftStateRecord }>(control, {
    "raft.state": ({ configuration }, { host }) => void (configuration && latest.set(host, configuration)),
  });
}

/**
 * Raft has a connection to each member, and not to each host. Until the operator removes a member whose disk was lost,
 * it shares a host with its successor. That host accepts one more connection from every node, and opens one to itself.
 */
export function kvResources(context: Context): ResourceBounds {
  const hosts = context.nodes.length;
  const surpluses = [...(configurations.get(context)?.values() ?? [])].map((configuration) => {
    const members = membersOf(configuration);
    return members.length - new Set(members.map((id) => id % hosts)).size;
  });
  return { files: 2, sockets: 2 + 2 * hosts + Math.max(0, ...surpluses) * (hosts + 1), timers: 2 + hosts };
}

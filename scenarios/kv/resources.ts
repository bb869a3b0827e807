/** Limits on the open files, sockets and timers that a node of the KV store may hold at the end of a run. */
import type { ResourceBounds } from "../../run/leaks.ts";
import type { ScenarioContext } from "../../run/scenario.ts";

/**
 * The most connections from a client's host to one server: two for calls, one for reads that are sent to that
 * particular server, and one for an operator.
 */
const CONNECTIONS_PER_CLIENT = 4;

/**
 * Returns the files, sockets and timers that the leak check allows one node. The sockets include two Raft connections
 * for each peer, one in each direction.
 */
export function kvResources({ nodes, clients, settings }: ScenarioContext, hasProxies: boolean): ResourceBounds {
  const connectedClients = hasProxies || settings["transport"] === "connections" ? clients.length : 1;
  const ofClients = settings["isReplica"] ? 0 : 1 + CONNECTIONS_PER_CLIENT * connectedClients;
  return { files: 2, sockets: 2 + 2 * nodes.length + ofClients, timers: 2 + nodes.length };
}

/** Adapts a function that draws faults for nodes, so that it draws the kinds in `faults.clientKinds` for clients. */
import { hostsOf, onHostAlone } from "../reach.ts";
import { inOrder } from "./order.ts";
import { type Draw, stageOf } from "./stage.ts";

/**
 * Returns a function that runs `draw` with the clients in place of the nodes, and then restricts each fault to one
 * client.
 */
export function onClients(draw: Draw): Draw {
  return (random, { clients, clientKinds: kinds = [], startUs, endUs, intensityPerMille = 1_000, timing }) => {
    if (kinds.length === 0 || clients.length === 0) return [];
    const hosts = { nodes: clients, clients: [], groups: [], targets: [], points: { disk: [] } };
    const timed = timing && { timing: { timeoutsUs: timing.timeoutsUs } };
    const stage = stageOf(random, { kinds, ...hosts, startUs, endUs, ...timed, intensityPerMille });
    const picks = random.fork("hosts");
    return inOrder(draw(random, stage)).map((fault) =>
      onHostAlone(fault, clients.find((name) => hostsOf(fault)?.includes(name)) ?? picks.pick(clients)),
    );
  };
}

/** Extends a way of drawing plans for nodes to `faults.clientKinds` and `faults.spared`. */
import type { Random } from "../../sim/random.ts";
import type { GenerateOptions } from "./generate.ts";
import { inOrder } from "./order.ts";
import type { Plan } from "../plan.ts";
import { hostsOf, onHostAlone, withoutSpared } from "../reach.ts";

/** Draws a plan for the nodes, and one for the clients as if they were nodes, with each of its faults on one client. */
export function withReach(
  random: Random,
  draw: (random: Random, options: GenerateOptions) => Plan,
  options: GenerateOptions,
): Plan {
  const { clients, clientKinds: kinds = [], startUs, endUs, intensityPerMille = 1_000, timing } = options;
  const plan = draw(random, options);
  if (kinds.length === 0 && options.spared === undefined) return plan;
  const stage = { kinds, nodes: clients, clients: [], groups: [], targets: [], points: { disk: [] }, startUs, endUs };
  const timed = timing === undefined ? {} : { timing: { timeoutsUs: timing.timeoutsUs } };
  const drawn =
    clients.length === 0 ? [] : draw(random.fork("clients"), { ...stage, ...timed, intensityPerMille }).faults;
  const picks = random.fork("clients/hosts");
  const ofClients = drawn.map((fault) =>
    onHostAlone(fault, clients.find((name) => hostsOf(fault)?.includes(name)) ?? picks.pick(clients)),
  );
  return { format: 1, faults: inOrder(withoutSpared([...plan.faults, ...ofClients], options.spared, options.nodes)) };
}

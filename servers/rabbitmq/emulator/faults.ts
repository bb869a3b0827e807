/** Whom a forced close or a cancellation of nemesis/kinds/servers.ts hits, and when. */
import type { ActiveFault } from "../../kit/faults.ts";
import type { Broker } from "./broker.ts";
import type { Connection } from "./connection.ts";
import { REPLY_TO } from "./declarations.ts";
import { AmqpError } from "./errors.ts";
import type { Consumer } from "./queue.ts";

/** How long a client may hold a delivery before a fault strikes it. */
const HOLD_US = { min: 10_000, max: 250_000 };

/** Hits one of these connections, or one of their consumers. */
export function strike({ host }: Broker, fault: ActiveFault, among: readonly Connection[]): void {
  const strikes = among.flatMap((connection) => strikesOn(connection, fault));
  if (strikes.length === 0) return;
  fault.onEffect();
  host.random.pick(strikes)();
}

/** To be called for each delivery. Clients mostly fail in the middle of their work, which a random moment seldom hits. */
export function aimAtDelivery(broker: Broker, connection: Connection, isHeld: () => boolean): void {
  const fault = broker.faults.draw("rabbitmq-close", "rabbitmq-cancel");
  if (fault === undefined) return;
  broker.after(broker.host.random.between(HOLD_US.min, HOLD_US.max), () => {
    if (broker.faults.active.has(fault) && isHeld()) strike(broker, fault, [connection]);
  });
}

/** An exclusive queue is on its consumer's node, so the two fail together. */
export function canBeCancelled({ queue, isNotified }: Consumer): boolean {
  return isNotified && queue.owner === null && !queue.name.startsWith(REPLY_TO);
}

/** The ways in which the fault can hit this connection. */
function strikesOn(connection: Connection, { kind }: ActiveFault): (() => void)[] {
  if (kind === "rabbitmq-close" && connection.isOpen)
    return [() => connection.fail(new AmqpError("CONNECTION_FORCED", "Closed via management plugin"))];
  if (kind !== "rabbitmq-cancel") return [];
  const consumers = [...connection.channels.values()].flatMap(({ deliveries }) => [...deliveries.consumers.values()]);
  return consumers.filter(canBeCancelled).map(({ cancel }) => cancel);
}

/**
 * Chooses the target and the moment of the RabbitMQ faults in nemesis/kinds/servers.ts: closing a connection, and
 * cancelling a consumer.
 */
import type { ActiveFault } from "../../kit/faults.ts";
import type { Broker } from "./broker.ts";
import type { Connection } from "./connection.ts";
import { REPLY_TO } from "./declarations.ts";
import { AmqpError } from "./errors.ts";
import type { Consumer } from "./queue.ts";

/** The delay between a delivery and a fault that is aimed at it. */
const HOLD_US = { min: 10_000, max: 250_000 };

/** Injects the fault into one random target: one of the given connections, or one of their consumers. */
export function injectFault({ host }: Broker, fault: ActiveFault, among: readonly Connection[]): void {
  const injections = among.flatMap((connection) => injectionsFor(connection, fault));
  if (injections.length === 0) return;
  fault.onEffect();
  host.random.pick(injections)();
}

/**
 * Called for each delivery. May schedule a fault that fires while the delivery is still unacknowledged. Client bugs
 * mostly show in the middle of processing, which a randomly timed fault seldom hits.
 */
export function aimAtDelivery(broker: Broker, connection: Connection, isHeld: () => boolean): void {
  const fault = broker.faults.draw("rabbitmq-close", "rabbitmq-cancel");
  if (fault === undefined) return;
  broker.after(broker.host.random.between(HOLD_US.min, HOLD_US.max), () => {
    if (broker.faults.active.has(fault) && isHeld()) injectFault(broker, fault, [connection]);
  });
}

/**
 * True if the cancel fault may target this consumer. Exclusive and reply queues are exempt, because they are on their
 * consumer's node and would fail only together with it.
 */
export function canBeCancelled({ queue, isNotified }: Consumer): boolean {
  return isNotified && queue.owner === null && !queue.name.startsWith(REPLY_TO);
}

/** Returns one action for each way in which the fault can be injected into this connection. */
function injectionsFor(connection: Connection, { kind }: ActiveFault): (() => void)[] {
  if (kind === "rabbitmq-close" && connection.isOpen)
    return [() => connection.fail(new AmqpError("CONNECTION_FORCED", "Closed via management plugin"))];
  if (kind !== "rabbitmq-cancel") return [];
  const consumers = [...connection.channels.values()].flatMap(({ deliveries }) => [...deliveries.consumers.values()]);
  return consumers.filter(canBeCancelled).map(({ cancel }) => cancel);
}

/** Seedbed's RabbitMQ emulator as the program of a host (docs/servers/rabbitmq.md). */
import { quoted, UsageError } from "../../runtime/errors.ts";
import { keepingData } from "../../runtime/guests/emulators.ts";
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { offerHandle, registeredOffers } from "../../sim/handles.ts";
import type { Host, Program } from "../../sim/host.ts";
import { Broker } from "./emulator/broker.ts";

export const AMQP_PORT = 5672;
export const AMQPS_PORT = 5671;

/** The options of `rabbitmq`. */
export type RabbitmqOptions = {
  /** Adds the action `cancelConsumer`, by which the broker cancels a consumer. Default: false. */
  readonly cancelsConsumers?: boolean;
  /** The broker closes a channel whose delivery is not acknowledged within this time. Default: 1,800,000. */
  readonly consumerTimeoutMs?: number;
};

const CONSUMER_TIMEOUT_MS = 1_800_000;

/**
 * A RabbitMQ broker that speaks AMQP 0-9-1 on the ports 5672 and 5671, and accepts any login and virtual host. Throws
 * UsageError for an invalid option.
 */
export function rabbitmq(options: RabbitmqOptions = {}): Program {
  const { cancelsConsumers = false, consumerTimeoutMs = CONSUMER_TIMEOUT_MS, ...others } = options;
  const refuse = (what: string): never => {
    throw new UsageError(`rabbitmq(): ${what}.`);
  };
  // A workload calls a server's function with a host.
  if ("timers" in others) refuse("call it, as in servers: { rabbit: rabbitmq() }");
  for (const name of Object.keys(others))
    refuse(`${quoted(name)} is no option. The options are cancelsConsumers and consumerTimeoutMs`);
  if (typeof cancelsConsumers !== "boolean")
    refuse(`cancelsConsumers must be true or false, not ${quoted(cancelsConsumers)}`);
  if (!Number.isSafeInteger(consumerTimeoutMs) || consumerTimeoutMs < 1)
    refuse(`consumerTimeoutMs must be a positive integer, not ${quoted(consumerTimeoutMs)}`);
  return keepingData((host) => {
    const broker = startBroker(host, consumerTimeoutMs);
    const actions = {
      closeConnection: () => broker.closeConnection(),
      delayConfirms: () => broker.delayConfirms(),
      ...(cancelsConsumers && { cancelConsumer: () => broker.cancelConsumer() }),
    };
    registeredOffers.add(offerHandle(host, { actions }));
  });
}

export function startBroker(host: Host, consumerTimeoutMs: number = CONSUMER_TIMEOUT_MS): Broker {
  const broker = new Broker(host, consumerTimeoutMs);
  const { net } = withTls(host, "any");
  const listeners = [AMQP_PORT, AMQPS_PORT].map((port) => net.listen(port, (socket) => broker.accept(socket)));
  host.spawn("load", () => broker.load());
  host.onStop(() => {
    for (const listener of listeners) listener.close();
    host.spawn("stop", () => broker.shutDown().then(() => host.exit("RabbitMQ has stopped")));
    return true;
  });
  return broker;
}

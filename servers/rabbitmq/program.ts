/** Seedbed's RabbitMQ emulator as the program of a host (docs/servers/rabbitmq.md). */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { keepingData } from "../../runtime/guests/emulators.ts";
import { requireKnown } from "../../runtime/guests/options.ts";
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { offerHandle } from "../../sim/handles.ts";
import type { Host, Program } from "../../sim/host.ts";
import { Broker, type Options } from "./emulator/broker.ts";

export const AMQP_PORT = 5672;
export const AMQPS_PORT = 5671;

/** The options of `rabbitmq`. */
export type RabbitmqOptions = {
  /** The broker closes a channel whose delivery is not acknowledged within this time. Default: 1,800,000. */
  readonly consumerTimeoutMs?: number;
  /**
   * If true, acknowledging or rejecting an unknown delivery tag only closes the channel, and does not fail the run.
   * Default: false.
   */
  readonly allowsUnknownTags?: boolean;
};

const CONSUMER_TIMEOUT_MS = 1_800_000;

/**
 * A RabbitMQ broker that speaks AMQP 0-9-1 on the ports 5672 and 5671, and accepts any login and virtual host. Throws
 * UsageError for an invalid option.
 */
export function rabbitmq(options: RabbitmqOptions = {}): Program {
  const { consumerTimeoutMs = CONSUMER_TIMEOUT_MS, allowsUnknownTags = false } = options;
  const refuse = (what: string): never => {
    throw new UsageError(`rabbitmq(): ${what}.`);
  };
  // Detect a user who passed `rabbitmq` itself as a server: the workload then calls it with a host as its options.
  if ("timers" in options) refuse("call it, as in servers: { rabbit: rabbitmq() }");
  requireKnown(options, ["consumerTimeoutMs", "allowsUnknownTags"], "rabbitmq()");
  if (!Number.isSafeInteger(consumerTimeoutMs) || consumerTimeoutMs < 1)
    refuse(`consumerTimeoutMs must be a positive integer, not ${quoted(consumerTimeoutMs)}`);
  if (typeof allowsUnknownTags !== "boolean")
    refuse(`allowsUnknownTags must be true or false, not ${quoted(allowsUnknownTags)}`);
  const program = keepingData((host) => start(host, { consumerTimeoutMs, allowsUnknownTags }));
  return Object.assign(program, { serverKind: "rabbitmq" });
}

function start(host: Host, options: Options): void {
  const broker = new Broker(host, options);
  offerHandle(host, { seedbedFaults: broker.faults });
  const { net } = withTls(host, "any");
  const listeners = [AMQP_PORT, AMQPS_PORT].map((port) => net.listen(port, (socket) => broker.accept(socket)));
  host.spawn("load", () => broker.load());
  host.onStop(() => {
    for (const listener of listeners) listener.close();
    host.spawn("stop", () => broker.shutDown().then(() => host.exit("RabbitMQ has stopped")));
    return true;
  });
}

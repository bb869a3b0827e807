/** The server kind for Seedbed's RabbitMQ emulator (docs/servers/rabbitmq.md). */
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import type { ServerKind } from "../kind.ts";
import { isAmqp } from "./decoder.ts";
import { AMQP_PORT, AMQPS_PORT, rabbitmq } from "./program.ts";

export const RABBITMQ: ServerKind = {
  title: "RabbitMQ",
  port: AMQP_PORT,
  host: "rabbitmq",
  detection: { recognizes: isAmqp, ports: [AMQP_PORT, AMQPS_PORT] },
  closeMarker: "CONNECTION_FORCED",
  urls: { amqp: "amqp://localhost", amqps: "amqps://localhost" },
  program: ({ definition: { argv = [] } }) => {
    if (argv.length > 0) throw new UsageError(`The server rabbitmq has no flags, but its argv is ${quoted(argv)}.`);
    return rabbitmq();
  },
};

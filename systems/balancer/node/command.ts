/** Defines `seedbed serve balancer`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { list, text } from "../../../runtime/command/flags.ts";
import { ACCEPT_DATA_LOSS, JOIN, nodeFlags, TLS_FLAGS } from "../../kit/node/flags.ts";

const DEFAULTS = { system: "balancer", httpPort: 7280, peerPort: 7200 };

export const SERVER: Command = command({
  name: "balancer",
  summary: "run a node of the TCP load balancer",
  flags: {
    service: list("accept a service's connections: web=[host:]port"),
    backend: list("publish a backend to all nodes: web=[host:]port[,weight=N]"),
    join: JOIN,
    "max-connections": text("connections for each service; further ones are reset (default 1024)"),
    "connect-timeout": text("try another backend after this time (default 2s)"),
    "idle-timeout": text("reset a connection after this time without traffic (default 120s)"),
    ...nodeFlags(DEFAULTS),
    ...ACCEPT_DATA_LOSS,
    ...TLS_FLAGS,
  },
  run: async (args) => (await import("./start.ts")).start(args, DEFAULTS),
});

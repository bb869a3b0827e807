/** Defines `seedbed serve ranges`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { list, text, toggle } from "../../../runtime/command/flags.ts";
import { nodeFlags, TLS_FLAGS } from "../../kit/node/flags.ts";

const DEFAULTS = { system: "ranges", httpPort: 7480, peerPort: 7400 };

export const SERVER: Command = command({
  name: "ranges",
  summary: "run a node of the range store, with transactions",
  flags: {
    join: list("nodes of the cluster to join, with commas"),
    init: toggle("found a new cluster; only for the first start, and implied on loopback"),
    replicas: text("copies of each range (default 3)"),
    "split-bytes": text("a larger range is split (default 4194304)"),
    "max-offset": text("the most by which the clocks of nodes and clients differ (default 250ms)"),
    "dead-after": text("replace the replicas of a node that is silent for this long (default 60s)"),
    ...nodeFlags(DEFAULTS),
    "listen-peer": text("[host:]port for clients and other nodes, over UDP (default 127.0.0.1:7400)"),
    ...TLS_FLAGS,
  },
  run: async (args) => (await import("./start.ts")).start(args, DEFAULTS),
});

/** `seedbed serve ranges` */
import { type Command, command } from "./command.ts";
import { list, text, toggle } from "./flags.ts";
import { nodeFlags, TLS_FLAGS } from "./serve-flags.ts";

export const SERVE_RANGES: Command = command({
  name: "ranges",
  summary: "run a node of the range store, with transactions",
  flags: {
    join: list("nodes of the cluster to join, with commas"),
    init: toggle("found a new cluster; only for the first start, and implied on loopback"),
    replicas: text("copies of each range (default 3)"),
    "split-bytes": text("a larger range is split (default 4194304)"),
    "max-offset": text("the most by which the clocks of nodes and clients differ (default 250ms)"),
    "dead-after": text("replace the replicas of a node that is silent for this long (default 60s)"),
    ...nodeFlags("ranges"),
    "listen-peer": text("[host:]port for clients and other nodes, over UDP (default 127.0.0.1:7400)"),
    ...TLS_FLAGS,
  },
  run: async (args) => (await import("../serve/ranges.ts")).serveRanges(args),
});

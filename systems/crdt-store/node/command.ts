/** Defines `seedbed serve crdt-store`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { list } from "../../../runtime/command/flags.ts";
import { ACCEPT_DATA_LOSS, nodeFlags, TLS_FLAGS } from "../../kit/node/flags.ts";

const DEFAULTS = { system: "crdt-store", httpPort: 7380, peerPort: 7300 };

export const SERVER: Command = command({
  name: "crdt-store",
  summary: "run a replica of a store of CRDT documents",
  flags: {
    peers: list("the advertised addresses of all replicas, with commas"),
    ...nodeFlags(DEFAULTS),
    ...ACCEPT_DATA_LOSS,
    ...TLS_FLAGS,
  },
  run: async (args) => (await import("./start.ts")).start(args, DEFAULTS),
});

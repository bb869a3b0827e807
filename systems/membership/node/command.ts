/** Defines `seedbed serve membership`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { ACCEPT_DATA_LOSS, JOIN, nodeFlags, TLS_FLAGS } from "../../kit/node/flags.ts";

const DEFAULTS = { system: "membership", httpPort: 7180, peerPort: 7100 };

export const SERVER: Command = command({
  name: "membership",
  summary: "run a node with a member list and a replicated map",
  flags: { join: JOIN, ...nodeFlags(DEFAULTS), ...ACCEPT_DATA_LOSS, ...TLS_FLAGS },
  run: async (args) => (await import("./start.ts")).start(args, DEFAULTS),
});

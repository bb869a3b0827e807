/** Defines `seedbed serve gateway`. */
import { type Command, command } from "../../../runtime/command/definition.ts";
import { textFlags } from "../../../runtime/command/flags.ts";
import { ACCEPT_OPEN_ACCESS, TLS_FLAGS } from "../../kit/node/flags.ts";
import { GATEWAY_FLAGS } from "./flags.ts";

export const SERVER: Command = command({
  name: "gateway",
  summary: "run an event gateway for CloudEvents, on etcd",
  flags: { ...textFlags(GATEWAY_FLAGS), ...TLS_FLAGS, ...ACCEPT_OPEN_ACCESS },
  run: async (args) => (await import("./start.ts")).start(args),
});

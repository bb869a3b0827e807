/** `seedbed serve gateway` */
import { GATEWAY_FLAGS } from "../../systems/gateway/node/flags.ts";
import { type Command, command } from "./command.ts";
import { type TextFlag, text } from "./flags.ts";
import { TLS_FLAGS } from "./serve-flags.ts";

const flags = Object.fromEntries(Object.entries(GATEWAY_FLAGS).map(([name, about]) => [name, text(about)]));

export const SERVE_GATEWAY: Command = command({
  name: "gateway",
  summary: "run an event gateway for CloudEvents, on etcd",
  flags: { ...(flags as Record<keyof typeof GATEWAY_FLAGS, TextFlag>), ...TLS_FLAGS },
  run: async (args) => (await import("../serve/gateway.ts")).serveGatewayCommand(args),
});

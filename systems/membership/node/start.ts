/** Checks the flags of `seedbed serve membership`, and starts the server. */
import { type NodeArguments, nodesOf, serverOptions } from "../../kit/node/arguments.ts";
import type { NodeDefaults } from "../../kit/node/flags.ts";
import { runServer } from "../../kit/node/server.ts";
import { membershipSystem } from "./server.ts";

export async function start(
  args: NodeArguments & { readonly join: readonly string[] },
  defaults: NodeDefaults,
): Promise<number> {
  const options = serverOptions(defaults, args);
  await runServer(membershipSystem(nodesOf("--join", args.join, options)), options);
  return 0;
}

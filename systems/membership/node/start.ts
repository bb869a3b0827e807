/** Checks the flags of `seedbed serve membership`, and starts the server. */
import { type DataLossArguments, type NodeArguments, nodesOf, serverOptions } from "../../kit/node/arguments.ts";
import type { NodeDefaults } from "../../kit/node/flags.ts";
import { runServer } from "../../kit/node/server.ts";
import { membershipSystem } from "./server.ts";

export async function start(
  args: NodeArguments & DataLossArguments & { readonly join: readonly string[] },
  defaults: NodeDefaults,
): Promise<number> {
  const options = serverOptions(defaults, args);
  const contacts = nodesOf("--join", args.join, options);
  await runServer(membershipSystem(contacts, options.name, args.acceptDataLoss === true), options);
  return 0;
}

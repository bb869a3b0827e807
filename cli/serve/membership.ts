/** `seedbed serve membership` */
import { runServer } from "../../systems/kit/node/server.ts";
import { membershipSystem } from "../../systems/membership/node/server.ts";
import { type NodeArguments, nodesOf, serverOptions } from "./node-arguments.ts";

export async function serveMembership(args: NodeArguments & { readonly join: readonly string[] }): Promise<number> {
  const options = serverOptions("membership", args);
  await runServer(membershipSystem(nodesOf("join", args.join, options)), options);
  return 0;
}

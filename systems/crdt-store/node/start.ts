/** Checks the flags of `seedbed serve crdt-store`, and starts the server. */
import {
  type DataLossArguments,
  requireData,
  type NodeArguments,
  nodesOf,
  serverOptions,
} from "../../kit/node/arguments.ts";
import type { NodeDefaults } from "../../kit/node/flags.ts";
import { runServer } from "../../kit/node/server.ts";
import { crdtStoreSystem } from "./server.ts";

export async function start(
  args: NodeArguments & DataLossArguments & { readonly peers: readonly string[] },
  defaults: NodeDefaults,
): Promise<number> {
  const options = serverOptions(defaults, args);
  const peers = nodesOf("--peers", args.peers, options).filter((peer) => peer !== options.name);
  if (peers.length === 0) requireData(options.directory, args);
  await runServer(crdtStoreSystem(peers, args.acceptDataLoss === true), options);
  return 0;
}

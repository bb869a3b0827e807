/** `seedbed serve crdt-store` */
import { crdtStoreSystem } from "../../systems/crdt-store/node/server.ts";
import { runServer } from "../../systems/kit/node/server.ts";
import { type DataLossArguments, requireData } from "./data-loss.ts";
import { type NodeArguments, nodesOf, serverOptions } from "./node-arguments.ts";

export async function serveCrdtStore(
  args: NodeArguments & DataLossArguments & { readonly peers: readonly string[] },
): Promise<number> {
  const options = serverOptions("crdt-store", args);
  const peers = nodesOf("peers", args.peers, options).filter((peer) => peer !== options.name);
  if (peers.length === 0) requireData(options.directory, args);
  await runServer(crdtStoreSystem(peers), options);
  return 0;
}

/** `seedbed serve etcd` */
import type * as Grpc from "@grpc/grpc-js";
import { importPackage, requirePackages } from "../../runtime/packages.ts";
import { configOf } from "../../systems/etcd/node/config.ts";
import { ETCD_FLAGS } from "../../systems/etcd/node/flags.ts";
import { serveEtcd } from "../../systems/etcd/node/serve.ts";
import { type DataLossArguments, requireData } from "./data-loss.ts";
import { readTls, type TlsArguments } from "./tls.ts";

export async function serveEtcdCommand(
  args: TlsArguments & DataLossArguments & { readonly [name: string]: unknown },
): Promise<number> {
  const given = (flag: string): unknown => args[flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())];
  const config = configOf(
    Object.fromEntries(Object.keys(ETCD_FLAGS).map((flag) => [flag, given(flag)])),
    readTls(args),
  );
  const { initialCluster, isJoining } = config.member;
  // Among other members, an empty disk is refused by the cluster.
  if (initialCluster.length === 1 && isJoining !== true && config.backupFile === null)
    requireData(config.directory, args);
  const [installed] = requirePackages("serve etcd", ["@grpc/grpc-js"]);
  const { default: grpc } = await importPackage<{ default: typeof Grpc }>(installed!);
  // The end of the boot exits the process.
  await (await serveEtcd(grpc, config, { hasUpkeep: true })).ended;
  return 0;
}

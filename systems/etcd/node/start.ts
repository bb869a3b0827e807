/** Checks the flags of `seedbed serve etcd`, and starts the server. */
import type * as Grpc from "@grpc/grpc-js";
import { textValues } from "../../../runtime/command/flags.ts";
import { UsageError } from "../../../runtime/command/errors.ts";
import { importPackage, requirePackages } from "../../../runtime/packages/packages.ts";
import { type DataLossArguments, requireData } from "../../kit/node/arguments.ts";
import { type ClusterKeyArguments, readClusterKey } from "../../kit/node/cluster-key.ts";
import { limitHeapGrowth } from "../../kit/node/heap.ts";
import {
  CLIENT_CERTIFICATES,
  type OpenAccessArguments,
  type PlannedListener,
  refuseOpenAccess,
} from "../../kit/node/open-access.ts";
import { readTls, type TlsArguments } from "../../kit/node/tls.ts";
import { configOf, type EtcdConfig } from "./config.ts";
import { ETCD_FLAGS } from "./flags.ts";
import { serveEtcd } from "./serve.ts";

export async function start(
  args: TlsArguments &
    DataLossArguments &
    ClusterKeyArguments &
    OpenAccessArguments & { readonly [name: string]: unknown },
): Promise<number> {
  const config = configOf(textValues(ETCD_FLAGS, args), readTls(args));
  const clusterKey = readClusterKey(args);
  const acceptsOpenAccess = args.acceptOpenAccess === true;
  refuseOpenAccess(listenersOf(config, clusterKey !== undefined), acceptsOpenAccess);
  const { initialCluster, isJoining, bumpRevision } = config.member;
  // Require both flags together, as etcdutl does. With only a bump, a watcher would resume and never learn of the lost
  // writes.
  if ((bumpRevision !== undefined) !== (args["markCompacted"] === true))
    throw new UsageError("--bump-revision and --mark-compacted need each other. Give both, or neither.");
  // Only a single-member cluster needs this check for lost data. In a larger one, the other members reject an empty
  // disk.
  if (initialCluster.length === 1 && isJoining !== true && config.backupFile === null)
    requireData(config.directory, args);
  const [installed] = requirePackages("serve etcd", ["@grpc/grpc-js"]);
  const { default: grpc } = await importPackage<{ default: typeof Grpc }>(installed!);
  limitHeapGrowth();
  const running = await serveEtcd(grpc, config, { hasUpkeep: true, clusterKey, acceptsOpenAccess });
  if (config.backupFile !== null && bumpRevision === undefined)
    running.log(
      "warn",
      "Revisions continue from the backup's, so clients that have seen later ones keep stale caches. Restart those clients, or restore with --bump-revision 1000000000 --mark-compacted.",
    );
  // The process exits when the member's program ends.
  await running.ended;
  return 0;
}

function listenersOf({ clientUrls, metricsUrls, peerAddress, tls }: EtcdConfig, hasKey: boolean): PlannedListener[] {
  const protection = `an https URL, ${CLIENT_CERTIFICATES}`;
  const ofUrls = (setting: string, urls: EtcdConfig["clientUrls"]): PlannedListener[] =>
    urls.map(({ host, isSecure }) => ({ setting, host, isProtected: isSecure && Boolean(tls?.ca), protection }));
  return [
    ...ofUrls("--listen-client-urls", clientUrls),
    ...ofUrls("--listen-metrics-urls", metricsUrls),
    { setting: "--listen-peer-urls", host: peerAddress, isProtected: hasKey, protection: "--cluster-key-file" },
  ];
}

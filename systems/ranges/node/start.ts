/** Checks the flags of `seedbed serve ranges`, and starts the server. */
import { integerOf, microsecondsOf } from "../../../runtime/command/values.ts";
import { quoted, UsageError } from "../../../runtime/command/errors.ts";
import { refuseWiped } from "../../../runtime/real/wipe.ts";
import { type NodeArguments, nodesOf, serverOptions } from "../../kit/node/arguments.ts";
import type { NodeDefaults } from "../../kit/node/flags.ts";
import { limitHeapGrowth } from "../../kit/node/heap.ts";
import { runServer, type ServerOptions } from "../../kit/node/server.ts";
import { RANGE_LIMITS } from "../options.ts";
import { OFFSET_US_MAX } from "./defaults.ts";
import { hasNodeData, rangesSystem } from "./server.ts";

type RangesArguments = NodeArguments & { readonly join: readonly string[]; readonly init: boolean } & Readonly<
    Record<"replicas" | "splitBytes" | "maxOffset" | "deadAfter", string | undefined>
  >;

/** The size below which neighbouring ranges merge, as a fraction of the size at which a range splits. */
const MERGE_SHARE = RANGE_LIMITS.mergeBytes / RANGE_LIMITS.splitBytes;
const SPLIT_BYTES_MAX = 64 << 20;

export async function start(args: RangesArguments, defaults: NodeDefaults): Promise<number> {
  const options = serverOptions(defaults, args);
  const contacts = nodesOf("--join", args.join, options).filter((node) => node !== options.name);
  const splitBytes = integerOf("--split-bytes", args.splitBytes, 1_024, SPLIT_BYTES_MAX) ?? RANGE_LIMITS.splitBytes;
  const limits = {
    replicas: integerOf("--replicas", args.replicas, 1, 7) ?? RANGE_LIMITS.replicas,
    splitBytes,
    mergeBytes: Math.min(RANGE_LIMITS.mergeBytes, Math.floor(splitBytes * MERGE_SHARE)),
    deadUs: microsecondsOf("--dead-after", args.deadAfter) ?? RANGE_LIMITS.deadUs,
  };
  const offsetUsMax = microsecondsOf("--max-offset", args.maxOffset) ?? OFFSET_US_MAX;
  const isNew = isFounder(args.init, contacts, options);
  limitHeapGrowth();
  await runServer(rangesSystem({ cluster: options.cluster, contacts, isNew, offsetUsMax, limits }), options);
  return 0;
}

/**
 * Decides whether this node creates a new cluster. `--init` is rejected once the node has data: if it stayed on the
 * command line, a node that lost its directory would create a second cluster.
 */
function isFounder(hasInit: boolean, contacts: readonly string[], { directory, peer }: ServerOptions): boolean {
  if (hasInit && contacts.length > 0) throw new UsageError("--init founds a new cluster, so it cannot have --join.");
  if (hasNodeData(directory)) {
    if (hasInit) throw new UsageError(`--init: ${quoted(directory)} already belongs to a cluster. Start without it.`);
    return false;
  }
  if (contacts.length > 0) return false;
  if (hasInit) return true;
  refuseWiped(directory, "--join to fetch copies from other nodes, or --init");
  if (peer.host.startsWith("127.")) return true;
  throw new UsageError(
    `${quoted(directory)} has no data. Give --join to join a cluster, or --init to found a new one.`,
  );
}

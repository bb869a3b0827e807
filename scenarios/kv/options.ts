/** Converts a run's settings into the options of the KV store. */
import type { KvOptions } from "../../systems/kv/index.ts";
import { foundersOf } from "../raft/features.ts";
import { raftOptions } from "../raft/options.ts";
import type { KvContext } from "./settings.ts";

export const RAFT_PORT = 7000;
export const CLIENT_PORT = 7001;
export const FOLDER = "/raft";

export function storeOf({ nodes, settings }: KvContext): KvOptions {
  const [hasLeaseReads, hasRepair] = [settings["hasLeaseReads"] === true, settings["hasRepair"] === true];
  const { batchBytesMax, readsMax, hasCommitNotices, attemptTimeoutUs } = settings;
  const founders = foundersOf(settings, nodes.length);
  return {
    members: nodes,
    raftPort: RAFT_PORT,
    clientPort: CLIENT_PORT,
    folder: FOLDER,
    ...(founders !== null && { founders }),
    raft: { ...raftOptions(settings), hasLeaseReads, hasRepair, batchBytesMax, readsMax, hasCommitNotices },
    timeoutUs: settings.operationTimeoutUs,
    ...(settings["hasGrowingTimeout"] !== true && { attemptTimeoutUs }),
  };
}

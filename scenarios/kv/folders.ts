/**
 * Changes the data folder of a KV server before the server starts, as an operator would. It can create a folder in the
 * format of release 0.11.0, erase the folder, or replace it with an older copy.
 */
import type { RaftTurnRecord } from "../../checkers/raft/record.ts";
import type { Channel, Host } from "../../sim/host.ts";
import { orExit, replaceFile } from "../../systems/kit/files.ts";
import { emptyStore, STORE_CODEC } from "../../systems/kv/store.ts";
import { openDisk } from "../../systems/raft/boot.ts";
import { REPLICA_DEFAULTS } from "../../systems/raft/index.ts";
import { discardStorage } from "../../systems/raft/storage.ts";
import { feature, has } from "../features.ts";
import { firstPositionOf } from "../raft/options.ts";
import { FOLDER } from "./options.ts";
import type { KvExtension } from "./settings.ts";

export type FolderCopy = readonly { readonly path: string; readonly bytes: Uint8Array }[];

export type FolderChange =
  | { readonly kind: "erase" }
  | {
      readonly kind: "older-copy";
      readonly files: FolderCopy;
      /** If set, the server runs on the older copy only for `forUs`. It then restarts with the folder change `next`. */
      readonly brief?: { readonly forUs: number; readonly next: FolderChange };
    };

export const oldLog: KvExtension = {
  settings: {
    hasOldLog: feature(350_000, "the folders are of release 0.11.0, with terms and indexes near 2^31 or 2^32", {
      hasMembershipChanges: [false],
      hasRepair: [false],
      isReplica: [false],
    }),
  },
  isOn: has("hasOldLog"),
  start: (_control, { nodes, settings }) => ({
    async node(host, program) {
      if (host.boot.isClusterFirst) await orExit(host, () => formatOldFolder(host, nodes, firstPositionOf(settings)!));
      return program(host);
    },
  }),
};

/** Creates the data folder of an empty store in the format of release 0.11.0. Its log begins at `firstPosition`. */
async function formatOldFolder(
  host: Host,
  nodes: readonly string[],
  firstPosition: { readonly index: number; readonly term: number },
): Promise<void> {
  const firstState = [STORE_CODEC.encode(emptyStore())];
  const { storage } = await openDisk(host, {
    id: nodes.indexOf(host.name) + 1,
    members: nodes.map((name, i) => ({ id: i + 1, address: { host: name, port: 0 } })),
    options: REPLICA_DEFAULTS,
    stateMachine: { apply: () => 0, snapshot: () => firstState, restore: () => {} },
    directory: FOLDER,
    firstState,
    firstPosition,
  });
  await storage.close();
}

/** Applies `change` to the server's data folder, and returns the view of the host on which the server must then run. */
export async function changeFolder(host: Host, change: FolderChange): Promise<Host> {
  await discardStorage(host, FOLDER);
  if (change.kind === "erase") return host;
  for (const { path, bytes } of change.files)
    await replaceFile(host, { folder: FOLDER, name: path.slice(FOLDER.length + 1) }, bytes);
  return hidden(host, change.brief !== undefined);
}

/**
 * Returns a view of the host that publishes no observations until the server detects that its folder is an older copy.
 * The monitors would otherwise blame Raft for the lost entries. They still see the server's messages, and everything
 * that the other members do. If `mustAbstain` is true, the server must grant no vote or pre-vote.
 */
function hidden(host: Host, mustAbstain: boolean): Host {
  let isHidden = true;
  const onTurn = ({ node, sent }: RaftTurnRecord): void => {
    host.observe("raft.sent-unwatched", () => ({ node, sent }));
    const grant = sent.find((message) => "isGranted" in message && message.isGranted);
    if (mustAbstain) host.always(grant === undefined, "kv.older-copy-abstains", () => ({ grantedTo: grant!.to }));
  };
  const muted = <Data>(kind: string): Channel<Data> => ({
    hasSubscribers: kind === "raft.turn",
    publish: (data) => (kind === "raft.turn" ? onTurn(data as RaftTurnRecord) : undefined),
  });
  const overrides: Pick<Host, "observe" | "channel" | "mark"> = {
    observe: (kind, data) => (isHidden ? undefined : host.observe(kind, data)),
    channel: (kind) => (isHidden ? muted(kind) : host.channel(kind)),
    mark: (name) => {
      isHidden &&= name !== "raft.older-copy";
      host.mark(name);
    },
  };
  return Object.create(host, Object.getOwnPropertyDescriptors(overrides));
}

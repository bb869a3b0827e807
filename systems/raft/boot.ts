/**
 * The parameters of a Raft node, and the opening of its storage at boot. The node uses its existing files, repairs them
 * from a peer, or starts again with empty files as a new member.
 */
import { type Address, DiskError, type Host } from "../../sim/host.ts";
import type { DiskHost } from "../kit/files.ts";
import { configurationOf } from "./configuration.ts";
import { connectionTransport } from "./connections.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Message, NodeId, Snapshot } from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { UntrustedDiskError } from "./recovery.ts";
import { fetchSnapshot } from "./repair.ts";
import { blockBytesOf } from "./snapshot-data.ts";
import { decodeImage, encodeImage, type Image } from "./snapshot-image.ts";
import { loadData } from "./snapshot-reader.ts";
import type { MemoryMachine } from "./state-machine.ts";
import { discardStorage, type OpenedStorage, openStorage, type StorageInit } from "./storage.ts";
import { importState, isDurable, markerAt, markerOf } from "./stored-state.ts";
import { datagramTransport, type Member, type Transport } from "./transport.ts";

export type RaftNodeInit = {
  readonly id: NodeId;
  /** The initial members of the group, with the addresses of their Raft ports. */
  readonly members: readonly Member[];
  /**
   * Supports membership changes, and lets a node that has lost its disk rejoin under a new id. If absent, the
   * membership is fixed.
   */
  readonly admission?: Admission;
  /** The members from which a damaged node requests a repair. Default: the initial members. */
  readonly repairPeers?: readonly NodeId[];
  readonly options: RaftOptions;
  readonly stateMachine: MemoryMachine | DurableMachine;
  /** The initial state of a new group, as a snapshot of the state machine. It must be the same on all of `members`. */
  readonly firstState?: readonly Uint8Array[];
  /**
   * The log index and term at which `firstState` is placed. Applies only to a state machine in memory. Default: 1 for
   * both.
   */
  readonly firstPosition?: Pick<Snapshot, "index" | "term">;
  /**
   * Streams the initial state of a DurableMachine, instead of `firstState`, if it is too large for memory. It is read
   * only when the disk is formatted.
   */
  readonly firstImage?: AsyncIterable<Uint8Array>;
  /** The folder of the node's files: an absolute path directly below "/". */
  readonly directory: string;
  /**
   * True if the node is starting for the first time, so that an empty disk does not mean data loss. For callers that
   * track this themselves. Default: `host.boot.isClusterFirst`.
   */
  readonly isNew?: boolean;
  /** Creates a custom transport. It replaces `options.transport`, and the members' addresses are then not used. */
  readonly transport?: (onMessage: (message: Message) => void) => Transport;
  /**
   * Called and awaited after the node's files are durable and before the node starts, so that the caller can record
   * that they exist.
   */
  readonly onOpened?: () => Promise<void>;
  /** Called with the reason if the node stays out of the group because it cannot trust its disk. */
  readonly onRefused?: (reason: string) => void;
  /**
   * Called after the node has processed each input, from a synchronous handler. It may use the node's getters, but must
   * not call its other methods.
   */
  readonly onSettled?: () => void;
  /**
   * The number of reads that earlier instances of this node have started since the host booted. New reads get higher
   * numbers, so that a late reply cannot confirm the wrong read.
   */
  readonly usedReads?: number;
  /**
   * The host through which the node accesses its files, if different from its own. Its `sleep` may reject with
   * AbandonedError to stop waiting for a full disk.
   */
  readonly storageHost?: DiskHost;
};

/** Thrown if the node is stopped while it waits for free disk space. */
export class AbandonedError extends DiskError {}

export type Admission = {
  /**
   * The member id under which the node rejoins if its disk is empty or cannot be trusted. It must never have been used,
   * because the old member's votes and entries are lost. The node then waits for a leader to send it the configuration.
   *
   * If this is a function, it is called only when a new id is needed, and may wait for an operator.
   */
  readonly newId: NodeId | (() => Promise<NodeId>);
  /** Returns the Raft address of any member, including members that were added later, or undefined if it is unknown. */
  readonly addressOf: (id: NodeId) => Address | undefined;
};

/**
 * Opens or formats the node's storage. Rejects with DiskError if the disk fails, and with UntrustedDiskError if the
 * files cannot be trusted and `init.admission` is absent.
 */
export function openDisk(host: Host, init: RaftNodeInit): Promise<OpenedStorage> {
  const { stateMachine, members, firstState } = init;
  if (isDurable(stateMachine)) return openDurably(host, init, stateMachine);
  const first = firstState && { ...firstSnapshot(members, firstState), ...init.firstPosition };
  return openFiles(host, init, { own: { blockBytes: blockBytesOf(init.options), ...(first && { first }) } });
}

/**
 * Opens the storage of a node with a DurableMachine. Afterwards the machine holds the snapshot's state, and the
 * returned snapshot is only a marker with the metadata.
 */
async function openDurably(host: Host, init: RaftNodeInit, machine: DurableMachine): Promise<OpenedStorage> {
  const { members, firstImage = init.firstState } = init;
  const stored = markerAt(await machine.open());
  const clear = async (): Promise<undefined> => void (stored !== null && (await machine.clear()));
  const format = async (): Promise<Snapshot | undefined> => {
    if (firstImage === undefined) return await clear();
    const marker = markerOf({ index: 1, term: 1 }, firstHead(members));
    await importState(machine, marker, firstImage);
    return marker;
  };
  const opened = await openFiles(host, init, { own: { stored, format }, again: { format: clear } });
  const { snapshot, storage } = opened;
  if (snapshot === null && stored === null) await machine.clear();
  if (snapshot === null || snapshot.isMarker === true) return opened;
  // A full snapshot file comes from a repair, or from an earlier state machine in memory. Import it into the machine,
  // and replace the file only after that is durable.
  const { state, ...head } = decodeImage(await loadData(host, init.directory, snapshot));
  const marker = markerOf(snapshot, head);
  host.mark("raft.import-begun");
  await importState(machine, marker, state);
  await storage.saveSnapshot(marker);
  host.mark("raft.snapshot-imported");
  return { ...opened, snapshot: marker };
}

/**
 * Additional storage options: `own` for opening the node's existing files, and `again` for formatting new files when it
 * rejoins as a new member.
 */
type StorageOverrides = { readonly own: Partial<StorageInit>; readonly again?: Partial<StorageInit> };

async function openFiles(host: Host, init: RaftNodeInit, overrides: StorageOverrides): Promise<OpenedStorage> {
  const { id, directory, options, admission, members } = init;
  const isClusterFirst = init.isNew ?? host.boot.isClusterFirst;
  const onDamage = (reason: string): void => host.observe("raft.distrusted", () => ({ reason }));
  const { segmentBytes } = options;
  const common = { host: init.storageHost ?? host, directory, segmentBytes, onDamage, ...repairOf(host, init) };
  const own = { ...common, nodeId: id, ...overrides.own };
  if (admission === undefined) return openStorage({ ...own, isClusterFirst });
  const { newId } = admission;
  const isFounder = members.some((member) => member.id === id);
  const naming =
    typeof newId === "number" ? { nodeId: newId, isClusterFirst } : { isClusterFirst: isClusterFirst && isFounder };
  try {
    return await openStorage({ ...own, ...naming, isNamedByDisk: true });
  } catch (error) {
    if (!(error instanceof UntrustedDiskError)) throw error;
    const nodeId = typeof newId === "number" ? newId : await newId();
    host.mark("raft.began-again");
    host.log(`Begins again as node ${nodeId}: ${error.message}`);
    await discardStorage(host, directory);
    return openStorage({ ...common, ...overrides.again, nodeId, isNamedByDisk: true, isClusterFirst: true });
  }
}

/** Opens the node's transport. Throws RangeError if the node's own address is unknown. */
export function openTransport(host: Host, init: RaftNodeInit, onMessage: (message: Message) => void): Transport {
  const { id, members, options, admission, transport } = init;
  if (transport !== undefined) return transport(onMessage);
  const addresses = new Map(members.map((member) => [member.id, member.address]));
  const addressOf = admission?.addressOf ?? ((member: NodeId) => addresses.get(member));
  const port = addressOf(id)?.port;
  if (port === undefined) throw new RangeError(`Node ${id} is not a member of its own cluster.`);
  const connect = options.transport === "datagrams" ? datagramTransport : connectionTransport;
  return connect({ host, cluster: options.cluster, port, heartbeatUs: options.heartbeatUs, addressOf, onMessage });
}

function repairOf(host: Host, init: RaftNodeInit): Pick<StorageInit, "repair"> {
  const { options, members, repairPeers } = init;
  const peers = (repairPeers ?? members.map(({ id }) => id)).filter((id) => id !== init.id);
  if (!options.hasRepair || peers.length === 0) return {};
  const connect = (onMessage: (message: Message) => void): Transport => openTransport(host, init, onMessage);
  return { repair: (wanted) => fetchSnapshot(host, { ...wanted, peers, options, connect }) };
}

function firstHead(members: readonly Member[]): Omit<Image, "state"> {
  return { appliedHash: 0, configuration: configurationOf(members.map(({ id }) => id)) };
}

function firstSnapshot(members: readonly Member[], state: readonly Uint8Array[]): Snapshot {
  const data = encodeImage({ ...firstHead(members), state });
  return { index: 1, term: 1, data, checksum: data.checksum() };
}

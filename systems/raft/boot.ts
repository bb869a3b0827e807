/** What a node is started with, and how it comes by a disk that it can trust: its own, a repaired one, or a new one. */
import { type Address, DiskError, type Host } from "../../sim/host.ts";
import type { DiskHost } from "../kit/files.ts";
import { configurationOf } from "./configuration.ts";
import { connectionTransport } from "./connections.ts";
import type { DurableMachine } from "./durable-machine.ts";
import type { Message, NodeId, Snapshot } from "./message.ts";
import type { RaftOptions } from "./options.ts";
import { UntrustedDiskError } from "./recovery.ts";
import { fetchSnapshot } from "./repair.ts";
import { decodeImage, encodeImage } from "./snapshot-image.ts";
import type { StateMachine } from "./state-machine.ts";
import { discardStorage, type OpenedStorage, openStorage, type StorageInit } from "./storage.ts";
import { importState, isDurable, markerAt, markerOf } from "./stored-state.ts";
import { datagramTransport, type Member, type Transport } from "./transport.ts";

export type RaftNodeInit = {
  readonly id: NodeId;
  /** The group at its start; their addresses are for Raft alone. */
  readonly members: readonly Member[];
  /** Members come and go. Absent: the group stays as it was at its start. */
  readonly admission?: Admission;
  readonly options: RaftOptions;
  readonly stateMachine: StateMachine | DurableMachine;
  /** A snapshot of the state machine that a new group begins with: the same for all of `members`. */
  readonly firstState?: readonly Uint8Array[];
  /** The index and term of `firstState`, for a state machine in memory. Default: 1. */
  readonly firstPosition?: Pick<Snapshot, "index" | "term">;
  /** Replaces `firstState` for a DurableMachine, if that is too large for memory. Only a new disk reads it. */
  readonly firstImage?: AsyncIterable<Uint8Array>;
  /** Where the node keeps its files: an absolute path right below "/". */
  readonly directory: string;
  /** Whether an empty disk is expected, for a caller that keeps its own record. Default: `host.boot.isClusterFirst`. */
  readonly isNew?: boolean;
  /** Replaces the transport that the options name, and with it all addresses. */
  readonly transport?: (onMessage: (message: Message) => void) => Transport;
  /** Awaited once the node's files are durable and before it starts, for a caller that keeps its own record. */
  readonly onOpened?: () => Promise<void>;
  /** Called with the reason if the node stays out of the group because it cannot trust its disk. */
  readonly onRefused?: (reason: string) => void;
  /** Called after each input, from a synchronous handler. It may use the node's getters, but must give it no input. */
  readonly onSettled?: () => void;
  /** How many reads the closed nodes of this boot have begun. A late reply to one must not confirm a new read. */
  readonly usedReads?: number;
  /** Replaces the host for the node's files. Its `sleep` can end the wait for a full disk with AbandonedError. */
  readonly storageHost?: DiskHost;
};

/** The owner of a node has stopped it while it waited for free space. */
export class AbandonedError extends DiskError {}

export type Admission = {
  /**
   * As whom this node begins again when its disk is empty or cannot be trusted: a member that there never was, since
   * what the old one had promised is lost. It waits for a leader to tell it of the group.
   * A function is called only then, and may wait for an operator.
   */
  readonly newId: NodeId | (() => Promise<NodeId>);
  /** An id for each host that may have a member, to ask it for a repair. Default: the group at its start. */
  readonly hosts?: readonly NodeId[];
  /** Where any member is, also one that came later. */
  readonly addressOf: (id: NodeId) => Address | undefined;
};

/** Rejects with UntrustedDiskError where there is no admission, and with DiskError. */
export function openDisk(host: Host, init: RaftNodeInit): Promise<OpenedStorage> {
  const { stateMachine, members, firstState } = init;
  if (isDurable(stateMachine)) return openDurably(host, init, stateMachine);
  const first = firstState && { ...firstSnapshot(members, firstState), ...init.firstPosition };
  return openFiles(host, init, { own: first === undefined ? {} : { first } });
}

/** Afterwards the machine holds the state of the snapshot, which is a marker. */
async function openDurably(host: Host, init: RaftNodeInit, machine: DurableMachine): Promise<OpenedStorage> {
  const { members, firstImage = init.firstState } = init;
  const stored = markerAt(await machine.open());
  const clear = async (): Promise<undefined> => void (stored !== null && (await machine.clear()));
  const format = async (): Promise<Snapshot | undefined> => {
    if (firstImage === undefined) return await clear();
    const marker = markerOf({ index: 1, term: 1 }, decodeImage(firstSnapshot(members, []).data));
    await importState(machine, marker, firstImage);
    return marker;
  };
  const opened = await openFiles(host, init, { own: { stored, format }, again: { format: clear } });
  const { snapshot, storage } = opened;
  if (snapshot === null && stored === null) await machine.clear();
  if (snapshot === null || snapshot.isMarker === true) return opened;
  // The file is a repair, or was written for a state machine in memory. It stays until the machine has its state.
  const { state, ...head } = decodeImage(snapshot.data);
  const marker = markerOf(snapshot, head);
  host.mark("raft.import-begun");
  await importState(machine, marker, state);
  await storage.saveSnapshot(marker);
  host.mark("raft.snapshot-imported");
  return { ...opened, snapshot: marker };
}

/** What the node's own files begin with, and those of a node that begins again. */
type Beginnings = { readonly own: Partial<StorageInit>; readonly again?: Partial<StorageInit> };

async function openFiles(host: Host, init: RaftNodeInit, beginnings: Beginnings): Promise<OpenedStorage> {
  const { id, directory, options, admission, members } = init;
  const isClusterFirst = init.isNew ?? host.boot.isClusterFirst;
  const onDamage = (reason: string): void => host.observe("raft.distrusted", () => ({ reason }));
  const { segmentBytes } = options;
  const common = { host: init.storageHost ?? host, directory, segmentBytes, onDamage, ...repairOf(host, init) };
  const own = { ...common, nodeId: id, ...beginnings.own };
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
    return openStorage({ ...common, ...beginnings.again, nodeId, isNamedByDisk: true, isClusterFirst: true });
  }
}

/** Opens the node's port. Throws RangeError for a node without an address. */
export function openTransport(host: Host, init: RaftNodeInit, onMessage: (message: Message) => void): Transport {
  const { id, members, options, admission, transport } = init;
  if (transport !== undefined) return transport(onMessage);
  const addresses = new Map(members.map((member) => [member.id, member.address]));
  const addressOf = admission?.addressOf ?? ((member: NodeId) => addresses.get(member));
  const port = addressOf(id)?.port;
  if (port === undefined) throw new RangeError(`Node ${id} is not a member of its own cluster.`);
  const connect = options.transport === "datagrams" ? datagramTransport : connectionTransport;
  return connect({ host, cluster: options.cluster, port, addressOf, onMessage });
}

function repairOf(host: Host, init: RaftNodeInit): Pick<StorageInit, "repair"> {
  const { options, members, admission } = init;
  const peers = (admission?.hosts ?? members.map(({ id }) => id)).filter((id) => id !== init.id);
  if (!options.hasRepair || peers.length === 0) return {};
  const connect = (onMessage: (message: Message) => void): Transport => openTransport(host, init, onMessage);
  return { repair: (wanted) => fetchSnapshot(host, { ...wanted, peers, options, connect }) };
}

function firstSnapshot(members: readonly Member[], state: readonly Uint8Array[]): Snapshot {
  const data = encodeImage({ appliedHash: 0, configuration: configurationOf(members.map(({ id }) => id)), state });
  return { index: 1, term: 1, data, checksum: data.checksum() };
}

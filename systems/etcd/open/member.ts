/**
 * A member of an open cluster, which is configured as in etcd: members are located by URLs in the store, any host can
 * be added, and every member serves every request. `seedbed serve etcd` runs this.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host, Program } from "../../../sim/host.ts";
import { orExit } from "../../kit/files.ts";
import { membersOf } from "../../raft/configuration.ts";
import { type RaftNode, startRaftNode } from "../../raft/node.ts";
import { discardStorage } from "../../raft/storage.ts";
import { imageOfBackup } from "../backup.ts";
import { EtcdError } from "../errors.ts";
import type { RequestHandler } from "../handler.ts";
import { make } from "../messages.ts";
import { EtcdServer, type EtcdServerSettings } from "../server.ts";
import { claimMember } from "./admission.ts";
import { BUMP_MAX, type Founding, foundersOf, foundingOf, foundingOfLarge, type NamedPeer } from "./founding.ts";
import { gatewayOf } from "./gateway.ts";
import { damaged, type Identity, MemberError, RAFT_DIRECTORY, readIdentity, writeIdentity } from "./identity.ts";
import { type Dismissal, PeerPort } from "./peer-port.ts";
import type { RecordOf } from "./roster.ts";
import { productionSettings } from "./settings.ts";

export type MemberOptions = {
  readonly name: string;
  /** The port on which this member listens for other members. */
  readonly peerPort: number;
  /** The URLs that the member list advertises to clients for this member. */
  readonly clientURLs: readonly string[];
  /**
   * The founding members, or the members of the cluster to join. Must include this member. Used only if the disk is
   * empty, and by a founder that repairs its disk with `raft.hasRepair`.
   */
  readonly initialCluster: readonly NamedPeer[];
  /**
   * If true, a member with an empty disk joins a running cluster to which it was added. By default, it founds a new
   * cluster.
   */
  readonly isJoining?: boolean;
  /** Distinguishes clusters that are founded with the same list of members. */
  readonly token?: string;
  /** A backup from another cluster's Snapshot stream. The new cluster starts with its keys and leases. */
  readonly backup?: readonly Uint8Array[];
  /**
   * With `backup`, raises the restored revision by this amount and marks the result as compacted, so that watchers of
   * the former cluster must read again. All founding members need the same value. Default: 0.
   */
  readonly bumpRevision?: number;
  /**
   * The server's settings. Default: `productionSettings()`. The cluster's id overrides `raft.cluster`. If `disk` is
   * set, an in-memory store is moved to the disk, and stays there even if later boots omit that setting.
   */
  readonly settings?: EtcdServerSettings;
};

/**
 * The options of `startMember`. For a store on disk, `readImage` replaces `backup`: each call streams the backup
 * without its checksum.
 */
export type StartOptions = MemberOptions & { readonly readImage?: () => AsyncIterable<Uint8Array> };

export type RunningMember = {
  readonly server: EtcdServer;
  readonly node: RaftNode;
  /** Serves client requests, and forwards to the leader those that need it. */
  readonly gateway: RequestHandler;
  /** Resolves once the cluster lists this member's name and client URLs. */
  readonly published: Promise<void>;
  /** Resolves if this member was removed, or if another disk has claimed its id. By then, its Raft node has stopped. */
  readonly dismissed: Promise<MemberError>;
  /**
   * If this member is the leader, tries to transfer leadership, so that stopping it does not cost an election timeout.
   */
  handOver(): Promise<void>;
};

const DISMISSED: { readonly [reason in Dismissal]: string } = {
  removed: "This member was removed from the cluster. To add it again, start it with an empty data directory.",
  replaced: "This member has run with another data directory, whose data it needs. Remove it and add a new member.",
};
/** How long a removed member keeps running, because it may still be relaying the response to its own removal. */
const REMOVAL_GRACE_US = 1_000_000;
const POLL_US = 10_000;
const PUBLISH_EVERY_US = 500_000;

/**
 * Returns the program of a member that serves `EtcdClient` on `clientPort`. The program exits if the member cannot
 * start, is removed, or is replaced by another disk.
 */
export function etcdMember(options: MemberOptions & { readonly clientPort: number }): Program {
  refuseUnknown("etcdMember", options, {
    names: "name peerPort clientPort clientURLs initialCluster isJoining token settings backup bumpRevision",
  });
  return async (host) => {
    try {
      throw await (await serveMember(host, options)).dismissed;
    } catch (error) {
      if (!(error instanceof MemberError)) throw error;
      host.exit(error.message);
    }
  };
}

/** Starts a member like `startMember`, and serves `EtcdClient` on `clientPort`. */
export async function serveMember(
  host: Host,
  options: MemberOptions & { readonly clientPort: number },
): Promise<RunningMember> {
  const member = await startMember(host, options);
  const clients = member.server.portOf(member.gateway);
  host.net.listen(options.clientPort, (connection) => clients.accept(connection));
  return member;
}

/**
 * Starts a member. Rejects with MemberError if its data or options are unusable. Exits the program if the disk fails.
 */
export async function startMember(host: Host, options: StartOptions): Promise<RunningMember> {
  const { identity, founding } = await orExit(host, () => identify(host, options));
  const given = options.settings ?? productionSettings();
  const disk = identity.isOnDisk === true ? { disk: given.disk ?? {} } : {};
  const settings = { ...given, ...disk, raft: { ...given.raft, cluster: identity.cluster } };
  const server = new EtcdServer(host, settings);
  const { recordOf } = server;
  let node: RaftNode | null = null;
  let dismiss: (reason: Dismissal) => void = () => undefined;
  const dismissal = new Promise<Dismissal>((resolve) => {
    dismiss = resolve;
  });
  const dismissalOf = ({ id, boot }: Identity): Dismissal | null => {
    // Return null (still a member) while that cannot be decided: if the Raft node is not running, as during a repair,
    // or if it is installing a snapshot, because the store's member records are then ahead of Raft's configuration.
    if (node === null || (server.disk !== null && node.isInstalling)) return null;
    // An id is claimed only after its member was added. So a claimed id that is not in the configuration was removed.
    const claimed = recordOf(id)?.boot ?? 0;
    if (claimed === 0) return null;
    if (claimed !== boot) return "replaced";
    return membersOf(server.replica.configuration()).includes(id) ? null : "removed";
  };
  // A member that repairs its disk has no member records yet, so it uses the founders' URLs in `initialCluster`.
  const mayRepair = settings.raft.hasRepair && identity.hasLog && options.isJoining !== true;
  const sources = mayRepair ? foundersOf(options.initialCluster) : [];
  const urlsOf = (id: number): readonly string[] => (recordOf(id) ?? sources[id - 1])?.peerURLs ?? [];
  const peers = new PeerPort(host, { identity, urlsOf, dismissalOf, onDismissed: dismiss });
  const calls = server.portOf(server.handler);
  const listen = (): void => peers.listen(options.peerPort, (connection) => calls.accept(connection));
  node = await startRaftNode(host, {
    id: identity.id,
    members: (founding?.founders ?? []).map(({ id }) => ({ id, address: { host: "", port: id } })),
    ...(founding === null ? {} : { firstState: founding.firstState }),
    ...(founding?.firstImage === undefined ? {} : { firstImage: founding.firstImage }),
    isNew: !identity.hasLog,
    repairPeers: sources.map(({ id }) => id),
    transport: (onMessage) => {
      if (mayRepair) listen();
      return peers.transport(settings.raft.heartbeatUs, onMessage);
    },
    onRefused: (reason) => {
      throw damaged(reason);
    },
    options: settings.raft,
    stateMachine: server.machine,
    directory: RAFT_DIRECTORY,
  });
  // The disk has failed and the program has exited, so never resolve.
  if (node === null) return new Promise(() => undefined);
  server.join(node);
  // Set `hasLog` before the peer port opens. The member must not vote or acknowledge entries while a lost log could be
  // mistaken for a new one.
  if (!identity.hasLog) await orExit(host, () => writeIdentity(host, { ...identity, hasLog: true }));
  listen();
  server.startPeriodicTasks();
  host.spawn("review", async () => {
    for (;;) {
      await host.timers.sleep(settings.tickUs);
      peers.review();
      const objection = dismissalOf(identity);
      if (objection !== null) dismiss(objection);
    }
  });
  const dismissed = dismissal.then(async (reason) => {
    if (reason === "removed") await host.timers.sleep(REMOVAL_GRACE_US);
    node.stop();
    return new MemberError(DISMISSED[reason]);
  });
  const gateway = gatewayOf(host, server, settings, (id) => peers.link(id));
  const published = publish(host, server, { ...options, identity, recordOf });
  const handOver = async (): Promise<void> => {
    const transferee = node.configuration.voters.find((id) => peers.isConnected(id));
    if (transferee === undefined || !node.transferLeadership(transferee)) return;
    const deadlineUs = host.clock.monotonicUs() + settings.raft.electionTimeoutUsMax;
    while (node.leader !== transferee && host.clock.monotonicUs() < deadlineUs) await host.timers.sleep(POLL_US);
  };
  return { server, node, gateway, dismissed, published, handOver };
}

/**
 * Reads or creates the disk's identity. `founding` has the initial state if this member founds the cluster, and is
 * otherwise null.
 */
async function identify(
  host: Host,
  {
    name,
    initialCluster,
    isJoining = false,
    token = "",
    backup,
    readImage,
    bumpRevision: by = 0,
    settings,
  }: StartOptions,
): Promise<{ identity: Identity; founding: Founding | null }> {
  if (!Number.isInteger(by) || by < 0 || by > BUMP_MAX)
    throw new MemberError(`bumpRevision must be an integer from 0 to ${BUMP_MAX}, not ${by}.`);
  if (by > 0 && (isJoining || (backup ?? readImage) === undefined))
    throw new MemberError("bumpRevision applies only to a founder with a backup.");
  const known = await readIdentity(host);
  const isOnDisk = settings?.disk !== undefined || known?.isOnDisk === true;
  if (known?.hasLog === true) {
    const identity = { ...known, isOnDisk };
    // Write the on-disk format before any other file changes, so that an older version refuses this disk. Do so on
    // every boot, because an earlier write may not be durable.
    if (isOnDisk) await writeIdentity(host, identity);
    return { identity, founding: null };
  }
  const self = initialCluster.find((peer) => peer.name === name);
  if (self === undefined) throw new MemberError(`The initial cluster has no member named ${JSON.stringify(name)}.`);
  const boot = known?.boot ?? 1 + host.random.uint32() * 0x1_0000 + host.random.below(0x1_0000);
  const fresh = { ...make("Identity", { boot }), isOnDisk };
  if (isJoining) {
    const others = initialCluster.flatMap((peer) => (peer === self ? [] : peer.peerURLs));
    if (others.length === 0) throw new MemberError("To join a cluster, the initial cluster must list its members.");
    // Store the disk's random id before claiming the member, so that the claim can be repeated if its response is lost.
    if (known === null) await writeIdentity(host, fresh);
    const identity = { ...fresh, ...(await claimMember(host, others, { name, boot, peerURLs: self.peerURLs })) };
    await prepare(host, identity);
    return { identity, founding: null };
  }
  const founding =
    readImage === undefined
      ? foundingOf(initialCluster, token, backup === undefined ? [] : imageOfBackup(backup), { by })
      : await foundingOfLarge(initialCluster, token, readImage, { by });
  const { id } = founding.founders.find((founder) => founder.name === name)!; // this member is in the list
  const identity = { ...fresh, cluster: founding.cluster, id };
  await prepare(host, identity);
  return { identity, founding };
}

/** Stores the identity, and deletes any Raft log that an interrupted boot may have begun with other options. */
async function prepare(host: Host, identity: Identity): Promise<void> {
  await writeIdentity(host, identity);
  await discardStorage(host, RAFT_DIRECTORY);
}

async function publish(
  host: Host,
  { replica }: EtcdServer,
  { name, clientURLs, identity, recordOf }: MemberOptions & { identity: Identity; recordOf: RecordOf },
): Promise<void> {
  for (;;) {
    try {
      await replica.confirm();
      const { ID, isLearner } = recordOf(identity.id)!; // the store is current, and every member has a record
      const member = make("MemberRecord", { ID, isLearner, boot: identity.boot, name, clientURLs });
      await replica.submit("member", make("Command", { member }));
      return;
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      await host.timers.sleep(PUBLISH_EVERY_US);
    }
  }
}

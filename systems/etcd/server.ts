/**
 * A server of the etcd store: one member of a Raft group, and a port for clients.
 *
 * Any member serves reads, which are linearizable unless the client requests otherwise. Only the leader handles lease
 * timers and membership changes. With the setting `disk`, the store has its own files (stored/). Otherwise only Raft's
 * log and snapshots are durable, and each boot fills the engine from them.
 *
 * It publishes the observation "etcd.applied" for each command, and those of port.ts and replica.ts
 * (checkers/etcd/record.ts).
 */
import type { EtcdAppliedRecord } from "../../checkers/etcd/record.ts";
import type { Address, Host, Program } from "../../sim/host.ts";
import type { DurableMachine } from "../raft/durable-machine.ts";
import { hostOf } from "../raft/identities.ts";
import type { Entry } from "../raft/message.ts";
import { type RaftNode, startRaftNode } from "../raft/node.ts";
import type { RaftOptions } from "../raft/options.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { imageOfBackup } from "./backup.ts";
import type { EtcdMember, Roster } from "./cluster.ts";
import { eagerQueue } from "./eager-queue.ts";
import { callEngine } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { Handler, type RequestHandler } from "./handler.ts";
import { observingImages } from "./images.ts";
import { awaitAdmission, exitWhenReplaced } from "./joining.ts";
import { NO_NONCE } from "./lessor.ts";
import { MemoryEngine } from "./memory-engine.ts";
import type { Command } from "./messages.ts";
import { ClientPort } from "./port.ts";
import { Replica, type ReplicaOptions } from "./replica.ts";
import { kindOf, Store } from "./store.ts";
import { BATCH_BYTES, type DiskSettings } from "./stored/database.ts";
import { StoreDisk } from "./stored/disk.ts";
import { exitOnFailure, storedMachine } from "./stored/machine.ts";
import { WatchStreams } from "./watch-streams.ts";
import { instantQueue, type WorkQueue } from "./work-queue.ts";

export type EtcdServerSettings = Omit<ReplicaOptions, "clusterId" | "queue"> & {
  /** Raft's options. `raft.cluster` is also the cluster id in every response. */
  readonly raft: RaftOptions;
  readonly quotaBytes: number;
  /** If set, the store is kept in an LSM tree with these settings. Otherwise it is kept in memory. */
  readonly disk?: DiskSettings;
  /**
   * Interval at which members compare the hash of their keys with the leader's. A member whose hash differs raises the
   * CORRUPT alarm. 0 disables the check.
   */
  readonly hashCheckEveryUs: number;
  /** Minimum time to live of a lease, in seconds. */
  readonly ttlMin: number;
  /** Interval between checks for expired leases and timed-out requests. */
  readonly tickUs: number;
  /**
   * Interval at which the remaining time of each lease is written to the log, so that a new leader does not restart it
   * from the full time to live. A renewal after a checkpoint then costs a log entry. 0 disables checkpoints.
   */
  readonly checkpointEveryUs: number;
  readonly requestBytesMax: number;
  readonly operationsMax: number;
  /** Approximate number of events that a lagging watcher is sent in one batch (watch.ts). */
  readonly eventsPerTurn: number;
  /** Maximum size of a watch response. A larger one is split into fragments, if the client allows that. */
  readonly responseBytesMax: number;
  /** Interval between progress notifications to watches that set `progress_notify`. etcd uses ten minutes. */
  readonly progressEveryUs: number;
};

export type EtcdServerOptions = {
  /** All hosts that may run a member. The program finds its own entry by its host's name. */
  readonly members: readonly EtcdMember[];
  readonly settings: EtcdServerSettings;
  /** Number of hosts that form the initial group. The others wait until a member is added for them. Default: all. */
  readonly founders?: number;
  /** Creates an empty engine for each boot. Unused if the store is on disk. Default: a synchronous in-memory engine. */
  readonly engine?: (host: Host) => WorkQueue;
  /** A backup from another cluster's Snapshot stream. A new group starts with its contents. */
  readonly backup?: readonly Uint8Array[];
};

const DIRECTORY = "/raft";
/** Number of log entries between two "etcd.applied" observations that include a hash of the store. */
const HASH_EVERY = 10;

/**
 * Returns the program that every host runs. Throws DecodeError for a damaged backup, and RangeError unless the hosts'
 * ids are 1, 2, … in order. The program throws RangeError on a host that is not listed.
 */
export function etcdServer(options: EtcdServerOptions): Program {
  const { members: hosts, settings, founders = hosts.length, backup } = options;
  if (hosts.some(({ id }, i) => id !== i + 1)) throw new RangeError("Host ids must be 1, 2, … in order.");
  const first = backup === undefined ? {} : { firstState: imageOfBackup(backup) };
  const addressOf = ({ host, raftPort: port }: EtcdMember): Address => ({ host, port });
  return async (host) => {
    const self = hosts.find((member) => member.host === host.name);
    if (self === undefined) throw new RangeError(`Host ${JSON.stringify(host.name)} is not a member of the store.`);
    const server = new EtcdServer(host, options);
    const node = await startRaftNode(host, {
      id: self.id,
      members: hosts.slice(0, founders).map((member) => ({ id: member.id, address: addressOf(member) })),
      admission: {
        newId: () => awaitAdmission(host, hosts),
        hosts: hosts.map(({ id }) => id),
        addressOf: (id) => addressOf(hostOf(hosts, id)!), // no member has the id 0
      },
      options: settings.raft,
      stateMachine: server.machine,
      directory: DIRECTORY,
      ...first,
    });
    if (node === null) return;
    server.join(node);
    server.serve(self.clientPort);
    host.spawn("successor", () => exitWhenReplaced(host, { node, self, hosts, directory: DIRECTORY }));
  };
}

/** The parts of the server that a member of an open cluster overrides (open/member.ts). */
type ServerParts = { readonly Replica?: typeof Replica; readonly rosterOf?: (replica: Replica) => Roster };

export class EtcdServer {
  readonly replica: Replica;
  readonly store: Store;
  readonly handler: Handler;
  readonly streams: WatchStreams;
  readonly machine: StateMachine | DurableMachine;
  /** The store's databases on disk, or null if the store is in memory. */
  readonly disk: StoreDisk | null;
  #node: RaftNode | null = null;
  readonly #host: Host;
  readonly #settings: EtcdServerSettings;
  readonly #queue: WorkQueue;
  readonly #hosts: readonly EtcdMember[];
  /** True if this member's hash differed from the leader's in the last check, and the alarm has not been raised yet. */
  #isDifferent = false;

  constructor(host: Host, { members: hosts, settings, engine }: EtcdServerOptions, parts: ServerParts = {}) {
    const nowUs = (): number => host.clock.monotonicUs();
    const disk = settings.disk && new StoreDisk(host, settings.disk, exitOnFailure(host, settings.raft.hasRepair));
    const queue = disk ? eagerQueue(disk.engine) : (engine?.(host) ?? instantQueue(new MemoryEngine()));
    this.disk = disk ?? null;
    this.#host = host;
    this.#hosts = hosts;
    this.#settings = settings;
    this.#queue = queue;
    this.store = new Store({ ttlMin: settings.ttlMin, nowUs, pageEntries: settings.disk?.pageEntries });
    const options = { ...settings, queue, clusterId: String(settings.raft.cluster) };
    this.replica = new (parts.Replica ?? Replica)(host, this.store, options, (entry, command, outcome) => {
      if ("isDifferent" in outcome) this.#isDifferent = outcome.isDifferent === true;
      this.#observe(entry, command, outcome);
      this.streams.settle();
    });
    const newLeaseId = (): string => {
      const high = BigInt(1 + host.random.below(0x7fffffff));
      return String((high << 32n) | BigInt(host.random.uint32()));
    };
    const roster = parts.rosterOf === undefined ? {} : { roster: parts.rosterOf(this.replica) };
    this.handler = new Handler(this.store, this.replica, { ...settings, hosts, nowUs, newLeaseId, ...roster });
    this.streams = new WatchStreams(this.store.mvcc, queue, settings);
    this.machine = disk
      ? storedMachine(host, disk, this.replica, this.store)
      : observingImages(host, this.replica, this.store);
  }

  /** Attaches the Raft node. Must be called once, before any request. */
  join(node: RaftNode): void {
    this.#node = node;
    this.replica.join(node);
  }

  portOf(handler: RequestHandler): ClientPort {
    const leader = (): number => hostOf(this.#hosts, Number(this.replica.status().leaderId))?.id ?? 0;
    return new ClientPort({ host: this.#host, handler, streams: this.streams, leader });
  }

  serve(port: number): void {
    const clients = this.portOf(this.handler);
    this.#host.net.listen(port, (connection) => clients.accept(connection));
    this.startPeriodicTasks();
  }

  startPeriodicTasks(): void {
    const { tickUs, progressEveryUs, hashCheckEveryUs } = this.#settings;
    this.#every("progress", progressEveryUs, () => this.streams.notifyProgress());
    this.#every("tick", tickUs, () => this.#tick());
    if (hashCheckEveryUs === 0) return;
    this.#every("hashes", hashCheckEveryUs, () => {
      if (this.store.lessor.isPrimary) this.#try(this.handler.checkHashes());
    });
  }

  #every(name: string, pauseUs: number, chore: () => void): void {
    this.#host.spawn(name, async () => {
      for (;;) {
        await this.#host.timers.sleep(pauseUs);
        chore();
      }
    });
  }

  #tick(): void {
    const { checkpointEveryUs } = this.#settings;
    // Request a snapshot to free disk space after a large compaction. The command itself is too small to trigger one.
    if ((this.disk?.engine.freedBytes ?? 0) > (this.#settings.disk?.batchBytes ?? BATCH_BYTES))
      this.#node?.requestSnapshot();
    this.replica.dropOverdue();
    this.replica.followForwarded();
    this.streams.settle();
    if (this.#isDifferent) this.#try(this.handler.raise("CORRUPT"));
    this.#isDifferent = false;
    this.#try(this.replica.followLead());
    if (!this.store.lessor.isPrimary) return;
    this.#try(this.handler.revokeExpired());
    this.#try(this.handler.cluster.promoteDue());
    if (checkpointEveryUs > 0) this.#try(this.handler.checkpointLeases(checkpointEveryUs));
  }

  /**
   * Runs a periodic task without awaiting it, since consensus may be slow. A refusal is only marked, because the task
   * will run again.
   */
  #try(work: Promise<void>): void {
    work.catch((error: unknown) => {
      if (!(error instanceof EtcdError)) throw error;
      this.#host.mark("etcd.chore-refused");
    });
  }

  #observe({ index, term }: Entry, command: Command, outcome: object): void {
    this.#host.observe("etcd.applied", (): EtcdAppliedRecord => {
      const { mvcc } = this.store;
      // Compute the hash only with a synchronous engine, because an observation must not wait for the engine.
      const hash = index % HASH_EVERY === 0 && this.#queue.isInstant ? (this.#queue.run(mvcc.hash(0)) as number) : null;
      const kind = kindOf(command);
      const refused = outcome instanceof EtcdError ? outcome.message : null;
      const { revision, compacted } = mvcc;
      const request = command[kind] ?? {};
      const session = command.session === null ? undefined : `${command.session.lease}/${command.session.sequence}`;
      const expiredIn = kind === "lease_revoke" && command.nonce !== NO_NONCE ? term : undefined;
      const size = this.#queue.isInstant
        ? (this.#queue.run(callEngine("size")) as number)
        : (this.disk?.engine.size() ?? null);
      const done = { command, nonce: command.nonce, answer: refused === null ? outcome : undefined, refused, size };
      return { host: this.#host.name, index, kind, request, session, expiredIn, ...done, revision, compacted, hash };
    });
  }
}

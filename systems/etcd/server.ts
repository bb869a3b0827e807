/**
 * The parts of one member of the etcd store: its store, its handler and its periodic tasks. open/member.ts starts it.
 *
 * Any member serves reads, which are linearizable unless the client requests otherwise. Only the leader handles lease
 * timers and membership changes. With the setting `disk`, the store has its own files (stored/). Otherwise only Raft's
 * log and snapshots are durable, and each boot fills the engine from them.
 *
 * It publishes the observation "etcd.applied" for each command, and those of port.ts and replica.ts
 * (checkers/etcd/record.ts).
 */
import type { EtcdAppliedRecord } from "../../checkers/etcd/record.ts";
import type { Host } from "../../sim/host.ts";
import type { DurableMachine } from "../raft/durable-machine.ts";
import type { Entry } from "../raft/message.ts";
import type { RaftNode } from "../raft/node.ts";
import type { RaftOptions } from "../raft/options.ts";
import type { StateMachine } from "../raft/state-machine.ts";
import { eagerQueue } from "./eager-queue.ts";
import { callEngine, runNow } from "./engine.ts";
import { EtcdError } from "./errors.ts";
import { Handler, type RequestHandler } from "./handler.ts";
import { observingImages } from "./images.ts";
import { NO_NONCE } from "./lessor.ts";
import { findMember } from "./members.ts";
import { MemoryEngine } from "./memory-engine.ts";
import type { Command } from "./messages.ts";
import { RetryingReplica } from "./open/retrying-replica.ts";
import { type RecordOf, recordedMembers } from "./open/roster.ts";
import { ClientPort } from "./port.ts";
import type { Replica, ReplicaOptions } from "./replica.ts";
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

/** Number of log entries between two "etcd.applied" observations that include a hash of the store. */
const HASH_EVERY = 10;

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
  readonly #memory = new MemoryEngine();
  /** The next ids for a connection and for a call, which identify them in observations. All ports share them. */
  readonly #counts = { connections: 0, calls: 0 };
  /** True if this member's hash differed from the leader's in the last check, and the alarm has not been raised yet. */
  #isDifferent = false;

  constructor(host: Host, settings: EtcdServerSettings) {
    const nowUs = (): number => host.clock.monotonicUs();
    const disk = settings.disk && new StoreDisk(host, settings.disk, exitOnFailure(host, settings.raft.hasRepair));
    const queue = disk ? eagerQueue(disk.engine) : instantQueue(this.#memory);
    this.disk = disk ?? null;
    this.#host = host;
    this.#settings = settings;
    this.#queue = queue;
    this.store = new Store({ ttlMin: settings.ttlMin, nowUs, pageEntries: settings.disk?.pageEntries });
    const options = { ...settings, queue, clusterId: String(settings.raft.cluster) };
    this.replica = new RetryingReplica(host, this.store, options, (entry, command, outcome) => {
      if ("isDifferent" in outcome) this.#isDifferent = outcome.isDifferent === true;
      this.#observe(entry, command, outcome);
      this.streams.settle();
    });
    const newLeaseId = (): string => {
      const high = BigInt(1 + host.random.below(0x7fffffff));
      return String((high << 32n) | BigInt(host.random.uint32()));
    };
    const roster = recordedMembers(this.replica, this.recordOf);
    this.handler = new Handler(this.store, this.replica, { ...settings, nowUs, newLeaseId, roster });
    this.streams = new WatchStreams(this.store.mvcc, queue, settings);
    this.machine = disk
      ? storedMachine(host, disk, this.replica, this.store)
      : observingImages(host, this.replica, this.store);
  }

  /**
   * Returns the record of the member `id` from the local store, or null. It is synchronous, because member records are
   * always kept in memory.
   */
  readonly recordOf: RecordOf = (id) => runNow(this.disk?.engine.others ?? this.#memory, findMember(String(id)));

  /** Attaches the Raft node. Must be called once, before any request. */
  join(node: RaftNode): void {
    this.#node = node;
    this.replica.join(node);
  }

  portOf(handler: RequestHandler): ClientPort {
    return new ClientPort({ host: this.#host, handler, streams: this.streams, counts: this.#counts });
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

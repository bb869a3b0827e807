/**
 * Restores a backup of the KV store under faults, and compares the result with the store's log. The restored store is a
 * second one, with its own ports and folders on the first three nodes. Some runs then back up and restore that store
 * too, close to one of its documented limits:
 *
 * - "sessions": The backup is filled with so many sessions that the next writes evict those of an open client.
 * - "snapshot": The state is too large to send. After it has shrunk, the group must be able to add a member.
 */
import type { KvRecords } from "../../checkers/kv/record.ts";
import { listenTo } from "../../run/monitors.ts";
import type { Eventually } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { never } from "../../systems/kit/nested-life.ts";
import {
  createKvAdmin,
  createKvClient,
  type KvClient,
  type KvOperation,
  type KvOptions,
} from "../../systems/kv/index.ts";
import { settingsOf } from "../../systems/kv/options.ts";
import type { ReplicaBackup } from "../../systems/raft/index.ts";
import { PIECE_BYTES } from "../../systems/raft/pieces.ts";
import { feature, has } from "../features.ts";
import { productionValueOf } from "../knobs.ts";
import { clientsMax, withCrowd } from "../raft/replica/crowd.ts";
import { ignoreReplicaError } from "../raft/replica/ledger.ts";
import { briefGoal } from "./goals.ts";
import { storeOf } from "./options.ts";
import { POLL_US, RestoredServers } from "./restored-servers.ts";
import type { KvContext, KvExtension } from "./settings.ts";

type Write = { readonly index: number; readonly key: string; readonly value: string | null };
type Values = Map<string, string | null>;

/**
 * The time after the faults within which the restore test must end. It is long because a member retries an oversized
 * snapshot only every 30 s.
 */
const WITHIN_US = 60_000_000;
/** The number of calls that a KV client can have in flight. Each of these calls uses its own session. */
const SESSIONS_PER_CLIENT = 64;
const BALLAST_BYTES = 8_000;
const PROPERTY = "kv.restores-backup";

export const restores: KvExtension = {
  settings: {
    hasRestores: feature(150_000, "a backup is restored as a second store on three nodes", {
      isReplica: [false],
      nodes: [3, 4, 5, 6, 7],
      healing: ["all"],
    }),
    restoresNear: {
      kind: "choice",
      of: ["nothing", "nothing", "nothing", "snapshot", "snapshot", "snapshot", "sessions"],
      inOlderRepros: "nothing",
      about: "with hasRestores: the limit that the store crosses after a second restore",
    },
  },
  goals: [
    briefGoal(
      "a store that evicts sessions",
      "kv.session-expired",
      { hasRestores: [true], restoresNear: ["sessions"] },
      {
        hasGrowingTimeout: [true],
        hasLeaseReads: [true],
        hasOldLog: [true],
        hasStrays: [true],
        pieceBytes: [productionValueOf(PIECE_BYTES)],
      },
    ),
  ],
  isOn: has("hasRestores"),
  start(control, context) {
    const drill = new RestoreDrill(control, context);
    return {
      node(host, program, original) {
        drill.servers.operate(original);
        return program(host);
      },
      clientBoots: (host) => host.name === context.clients.at(-1) && drill.start(host, storeOf(context)),
      watch: () => ({ eventually: [drill.ends()] }),
    };
  },
};

class RestoreDrill {
  readonly servers: RestoredServers;
  readonly #control: Control;
  readonly #context: KvContext;
  /** The writes that have changed the original store, from which the backup is taken, in the order of its log. */
  readonly #writes: Write[] = [];
  #isSilenceOver = false;
  /** The client of the restored store, which has a socket for each of its sessions. */
  #client: KvClient | null = null;
  /** The message to report if the drill is stuck in its current step, or null once the drill has ended. */
  #step: string | null = "no server has sent a backup";

  constructor(control: Control, context: KvContext) {
    this.#control = control;
    this.#context = context;
    this.servers = new RestoredServers(control, context.nodes);
    listenTo<KvRecords>(control, {
      "kv.applied": ({ index, write, result }, { isQuarantined }) => {
        if (isQuarantined || !result?.isSwapped || result.isRepeated) return;
        const value = write.f === "delete" ? null : write.f === "put" ? write.value : write.value[1];
        if (index > (this.#writes.at(-1)?.index ?? 0)) this.#writes.push({ index, key: write.key, value });
      },
    });
  }

  /**
   * Returns the liveness condition that the restore test ends after the faults. The test is abandoned instead if a
   * disk of the restored store's hosts is damaged.
   */
  ends(): Eventually {
    const pending = (): string | null => {
      this.#isSilenceOver = true;
      if (!this.servers.names.every((name) => this.#isSound(name))) this.#step = null;
      if (this.#step === null) this.servers.retire();
      return this.#step ?? (this.servers.isAnyRunning() ? "a restored server has not stopped" : null);
    };
    return { name: "store-restores", withinUs: WITHIN_US, pending };
  }

  #isSound(name: string): boolean {
    return !this.#control.host(name).disk.hasLastingHarm && !this.#control.quarantined.has(name);
  }

  /** Starts the restore test on a client's host. `first` has the options of the original store, which is backed up. */
  start(host: Host, first: KvOptions): void {
    const { settings } = this.#context;
    const { transport, heartbeatUs, electionTimeoutUsMin, electionTimeoutUsMax } = settingsOf(first).raft;
    const raft = { transport, heartbeatUs, electionTimeoutUsMin, electionTimeoutUsMax };
    const timeouts = { timeoutUs: settings.operationTimeoutUs, attemptTimeoutUs: settings.attemptTimeoutUs };
    const store = { members: this.servers.names, raftPort: 7003, clientPort: 7004, raft, ...timeouts };
    host.spawn("restore-drill", async () => {
      await host.timers.sleep(host.random.between(1, chaosEndUs(settings)));
      const { bytes, index } = await this.#backUp(host, first);
      const values: Values = new Map(this.#writes.map(({ key }) => [key, null]));
      for (const write of this.#writes) if (write.index <= index) values.set(write.key, write.value);
      const client = createKvClient(host, store);
      this.#client = client;
      await this.#restore(host, client, { ...store, restore: bytes }, values);
      await this.#insist(host, client, { f: "put", key: "drill", value: "restored" });
      values.set("drill", "restored");
      const limit = settings["restoresNear"];
      if (limit === "sessions") await this.#evictSessions(host, client, store, values);
      if (limit === "snapshot") await this.#shrinkSnapshot(host, client, store, values);
      client.close();
      this.#step = null;
      this.servers.retire();
    });
  }

  /**
   * Repeats `attempt` until it returns a value other than undefined. `step` is the message to report if it never does.
   * The returned promise never settles if the restore test is abandoned.
   */
  async #until<T>(host: Host, step: string, attempt: () => Promise<T | undefined>): Promise<T> {
    while (this.#step !== null) {
      this.#step = step;
      const result = await attempt();
      if (result !== undefined) return result;
      await host.timers.sleep(POLL_US);
    }
    this.#client?.close();
    return await never();
  }

  #backUp(host: Host, store: KvOptions): Promise<ReplicaBackup> {
    const admin = createKvAdmin(host, store);
    return this.#until(host, "no server has sent a backup", async () => {
      // Take no backup in the silent period after the faults, in which the run checks that the original store recovers
      // without any client request. A backup would be such a request.
      if (this.#control.nowUs >= chaosEndUs(this.#context.settings) && !this.#isSilenceOver) return undefined;
      const name = host.random.pick(store.members);
      const backup = await admin.backup(name).catch(ignoreReplicaError);
      return this.#isSound(name) ? backup : undefined;
    });
  }

  /** Creates a new store from a backup, with the option `restore`, and checks that it contains `values`. */
  async #restore(host: Host, client: KvClient, store: KvOptions, values: Values): Promise<void> {
    this.servers.stop();
    await this.#until(host, "a restored server has not stopped", async () => !this.servers.isAnyRunning() || undefined);
    this.servers.found(store);
    for (const [key, expected] of values) {
      const found = await this.#insist(host, client, { f: "get", key });
      if (this.servers.names.every((name) => this.#isSound(name)))
        host.always(found === expected, PROPERTY, () => ({ key, found, expected }));
    }
    host.mark("kv.store-restored");
  }

  #insist(host: Host, client: KvClient, operation: KvOperation): Promise<string | null> {
    return this.#until(host, `the restored store serves no ${operation.f}`, async () => {
      const outcome = await client.invoke(operation);
      return outcome.type === "ok" ? outcome.value : undefined;
    });
  }

  async #evictSessions(host: Host, client: KvClient, store: KvOptions, values: Values): Promise<void> {
    let keys = 0;
    /** Writes with each session of a client, and returns the number of sessions that had expired. */
    const writeAll = async (writer: KvClient): Promise<number> => {
      const claim = (): KvOperation => ({ f: "cas", key: `drill/${keys++}`, value: [null, ""] });
      const outcomes = await Promise.all(Array.from({ length: SESSIONS_PER_CLIENT }, () => writer.invoke(claim())));
      const repeated = outcomes.filter((outcome) => outcome.type === "ok" && outcome.result !== true);
      host.always(repeated.length === 0, PROPERTY, () => ({ writesAppliedTwice: repeated.length }));
      return outcomes.filter((outcome) => outcome.type === "info" && outcome.error.includes("expired")).length;
    };
    await writeAll(client);
    const { bytes } = await this.#backUp(host, store);
    // The sessions of four real clients take the store over its limit.
    const restore = withCrowd(bytes, clientsMax() - 3 * SESSIONS_PER_CLIENT);
    await this.#restore(host, client, { ...store, restore }, values);
    for (let i = 0; i < 3; i++) {
      const newcomer = createKvClient(host, store);
      const expired = await writeAll(newcomer);
      newcomer.close();
      host.always(expired === 0, PROPERTY, () => ({ newSessionsThatExpired: expired }));
    }
    if ((await writeAll(client)) > 0) host.mark("kv.session-expired");
    await this.#insist(host, client, { f: "delete", key: "drill" });
  }

  async #shrinkSnapshot(host: Host, client: KvClient, store: KvOptions, values: Values): Promise<void> {
    await this.#insist(host, client, { f: "put", key: "ballast", value: " ".repeat(BALLAST_BYTES) });
    const { bytes: restore } = await this.#backUp(host, store);
    const raft = { ...store.raft, snapshotBytesMax: restore.length - BALLAST_BYTES / 2 };
    await this.#restore(host, client, { ...store, founders: 2, raft, restore }, values);
    const admin = createKvAdmin(host, store);
    const name = store.members[2]!;
    const tryToAdd = async (): Promise<true | undefined> => {
      await admin.addMember(name).catch(ignoreReplicaError);
      const view = await admin.group(name);
      return view?.configuration.voters.includes(view.member) || undefined;
    };
    // In some runs, check that adding a member fails while the state exceeds `snapshotBytesMax`. The leader must then
    // retry the snapshot after the state has shrunk.
    if (host.random.chance(200_000))
      host.always(!(await tryToAdd()), PROPERTY, () => `${name} was added although the snapshot is too large`);
    await this.#insist(host, client, { f: "delete", key: "ballast" });
    await this.#until(host, `${name} cannot be added although the state has shrunk`, tryToAdd);
    host.mark("kv.snapshot-shrunk");
  }
}

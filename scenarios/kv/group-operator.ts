/**
 * A simulated operator that changes the KV store's group with `createKvAdmin`. Under faults, it adds, removes and
 * replaces servers, erases folders, takes backups, and sometimes makes an invalid request. It keeps enough voters for
 * the group to survive the loss of one more disk.
 *
 * After the faults, it replaces the lost disks. It then gives one follower an older copy of its folder. That server must
 * report the problem, and is replaced too. In some runs, that server first reaches only candidates that lack a committed
 * entry, and is cut off from the peers that have the entry. drills.ts has the other wrong folders, under faults.
 */
import { pairsBetween } from "../../nemesis/execute/targets.ts";
import type { Eventually } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { Random } from "../../sim/random.ts";
import { orExit } from "../../systems/kit/files.ts";
import { createKvAdmin, createKvClient, type KvAdmin, type KvOptions } from "../../systems/kv/index.ts";
import { membersOf } from "../../systems/raft/configuration.ts";
import { ReplicaError } from "../../systems/raft/index.ts";
import { decodeBackup } from "../../systems/raft/replica/backup.ts";
import type { Request } from "../../systems/raft/replica/decision.ts";
import { ignoreReplicaError, type Ledger, openLedger } from "../raft/replica/ledger.ts";
import { type Feature, feature, has } from "../features.ts";
import { changeFolder, type FolderChange, type FolderCopy } from "./folders.ts";
import { briefGoal } from "./goals.ts";
import { FOLDER, storeOf } from "./options.ts";
import type { KvContext, KvExtension } from "./settings.ts";

const PAUSE_US_MAX = 120_000;
const EAGER_PAUSE_US_MAX = 20_000;
/** The interval at which a server's host polls for a change of its folder, and the operator polls for progress. */
const POLL_US = 50_000;
/** The timeout of the operator's admin calls. It allows for a membership change, which takes several heartbeats. */
const TIMEOUT_US = 700_000;
const MISTAKE_PER_MILLION = 120_000;
const ERASE_PER_MILLION = 600_000;
const PATIENCE_PER_MILLION = 800_000;
const VOTERS_WANTED = 5;
const BACKUP_PER_MILLION = 100_000;
/** The highest member id that may be assigned during the faults. TLA+ trace validation supports only 16 members. */
const IDS_MAX = 10;
const REPAIR_US_MAX = 40_000_000;
const EXIT_REASON = "The operator changes the folder.";
/**
 * The number of times that a server boots from an older copy of its folder while it can reach only candidates with
 * outdated logs. Several boots are needed, because not every boot coincides with an election.
 */
const CONTESTED_BOOTS = 4;

export const HAS_MEMBERSHIP_CHANGES: Feature = feature(
  250_000,
  "three nodes form the group, and an operator adds, replaces and removes members",
  { nodes: [5, 4, 6, 7], hasPreVote: [true], hasCheckQuorum: [true], healing: ["all"] },
);

/**
 * With `changesFolders`, the operator may erase or replace data folders. That restarts the host, so it is allowed only
 * if the host runs nothing but the KV server.
 */
export function membershipChanges({ changesFolders }: { readonly changesFolders: boolean }): KvExtension {
  return {
    settings: { hasMembershipChanges: HAS_MEMBERSHIP_CHANGES },
    goals: [
      briefGoal("a changing store", "kv.group-changed", {
        hasMembershipChanges: [true],
        isReplica: [false],
        hasLowLimits: [true],
      }),
    ],
    isOn: has("hasMembershipChanges"),
    episodes: () => ({ damage: ["disk-rot", "wipe"] }),
    start(control, context) {
      // A store on `startReplica` has its own operators.
      if (context.settings["isReplica"]) return {};
      const operator = new GroupOperator(control, context, changesFolders);
      return {
        ...(changesFolders && { node: async (host, program) => program(await operator.prepareServer(host)) }),
        clientBoots: (host) => host.name === context.clients[0] && operator.start(host, storeOf(context)),
        watch: () => ({ eventually: operator.conditions() }),
      };
    },
  };
}

class GroupOperator {
  readonly ledger: Ledger;
  readonly #control: Control;
  readonly #context: KvContext;
  readonly #changesFolders: boolean;
  readonly #folderChanges: Map<string, FolderChange> = new Map();
  /** Describes what the operator is waiting for after the faults. It is reported if the deadline passes. */
  #step = "the operator has not begun";

  constructor(control: Control, context: KvContext, changesFolders: boolean) {
    this.#control = control;
    this.#context = context;
    this.#changesFolders = changesFolders;
    this.ledger = openLedger(control, context);
  }

  #repairs(): boolean {
    return this.#changesFolders && this.#context.settings.healing === "all";
  }

  /**
   * Returns the liveness condition, if the run has it, that the operator must finish repairing the group after the faults. The first
   * evaluation of that condition starts the repair.
   */
  conditions(): Eventually[] {
    const pending = (): string | null => {
      if (this.ledger.phase === "faults") this.ledger.phase = "repair";
      return this.ledger.phase === "done" ? null : this.#step;
    };
    const condition = { name: "store-operable", withinUs: REPAIR_US_MAX, pending };
    return this.#repairs() ? [condition] : [];
  }

  #isWorking(): boolean {
    return this.#repairs() ? this.ledger.phase !== "done" : this.ledger.isUnderFaults();
  }

  /**
   * Called at a server's boot. Applies any pending change of its folder, and returns the host on which the server must
   * run. When the operator orders another change, the host exits, so that its next boot applies it.
   */
  async prepareServer(host: Host): Promise<Host> {
    // Forget an exit that the operator ordered, so that the run does not report several of them as a crash loop.
    const { exits } = this.#control;
    const ordered = exits.findLastIndex((exit) => exit.host === host.name && exit.reason === EXIT_REASON);
    if (ordered >= 0) exits.splice(ordered, 1);
    const change = this.#folderChanges.get(host.name);
    if (change !== undefined) this.ledger.ids.delete(host.name);
    const prepared = change === undefined ? host : await orExit(host, () => changeFolder(host, change));
    this.#folderChanges.delete(host.name);
    const poll = (): void => {
      if (this.#folderChanges.has(host.name)) host.exit(EXIT_REASON);
      else if (this.#isWorking()) host.timers.after(POLL_US, poll);
    };
    const brief = change?.kind === "older-copy" ? change.brief : undefined;
    if (brief !== undefined) {
      this.#folderChanges.set(host.name, brief.next);
      host.timers.after(brief.forUs, poll);
    } else poll();
    return prepared;
  }

  /** Starts the operator on a client's host. */
  start(host: Host, store: KvOptions): void {
    const { settings } = this.#context;
    const admin = createKvAdmin(host, { ...store, timeoutUs: TIMEOUT_US });
    const random = new Random(String(settings.transferDraw), `group/${host.boot.incarnation}`);
    // A run with `losesLeader` stops the leader during a particular kind of change, so it needs many changes.
    const pauseUsMax = settings["losesLeader"] ? EAGER_PAUSE_US_MAX : PAUSE_US_MAX;
    const work = async (): Promise<void> => {
      while (this.ledger.isUnderFaults()) {
        await host.timers.sleep(random.between(1, pauseUsMax));
        if (this.ledger.isUnderFaults()) await this.#takeTurn(host, admin, random);
      }
    };
    host.spawn("group-operator", async () => {
      // Run two loops, so that changes overlap, and one loop continues while the other waits for a server that is down.
      await Promise.all([work(), work()]);
      if (!this.#repairs()) return;
      while (this.ledger.phase === "faults") await host.timers.sleep(POLL_US);
      await this.#replaceLostDisks(host, admin);
      await this.#swapFolder(host, admin, store, random);
      this.ledger.phase = "done";
    });
  }

  async #takeTurn(host: Host, admin: KvAdmin, random: Random): Promise<void> {
    const { ledger } = this;
    const isMember = (name: string): boolean => ledger.staying.some((seat) => seat.name === name);
    const name = this.#chooseServer(random);
    if (random.chance(BACKUP_PER_MILLION)) return await this.#checkBackup(host, admin, name);
    const role = (await admin.status(name))?.role;
    if (!ledger.isUnderFaults()) return;
    const mayErase = this.#changesFolders && ledger.ids.has(name) && random.chance(ERASE_PER_MILLION);
    const hasLeft = role === "removed" && !isMember(name);
    if (mayErase && (hasLeft || (ledger.isSound(name) && ledger.tryToDiscard(name))))
      return void this.#folderChanges.set(name, { kind: "erase" });
    // Do not add a member on a host whose folder is about to be erased.
    if (this.#folderChanges.has(name)) return;
    // Until the group has its wanted voters and no member lacks its disk, usually skip the removal of a working member.
    // A removal in every iteration would keep the group small.
    const isSettled = ledger.voters.length >= VOTERS_WANTED && !ledger.staying.some((it) => ledger.isSpare(it.name));
    if (isMember(name) && role !== "waiting" && !isSettled && random.chance(PATIENCE_PER_MILLION)) return;
    const sensible = isMember(name) ? (role === "waiting" ? "replace" : "remove") : "add";
    const kind = random.chance(MISTAKE_PER_MILLION) ? random.pick(["add", "remove", "replace"] as const) : sensible;
    if (kind === "remove" ? ledger.canSpare(name) : ledger.newest.roster.nextId <= IDS_MAX)
      await this.#change(host, admin, { kind, name });
  }

  /**
   * Chooses the server for the next membership change. It prefers members with a lost disk, then non-members until the
   * group has five members, and then any member. The aim is to test joint consensus, which occurs only when a lost disk
   * is replaced, and the operator erases disks only in a group of five voters.
   */
  #chooseServer(random: Random): string {
    const { ledger } = this;
    const members = ledger.staying.map(({ name }) => name);
    const lacksDisk = (name: string): boolean => ledger.isSpare(name) || !ledger.isSound(name);
    const lost = members.filter(lacksDisk);
    const outsiders = ledger.nodes.filter((name) => !members.includes(name));
    const preferred = lost.length > 0 ? lost : members.length < VOTERS_WANTED ? outsiders : members;
    return random.pick(preferred.length > 0 && random.chance(800_000) ? preferred : ledger.nodes);
  }

  async #change(host: Host, admin: KvAdmin, { kind, name }: Request): Promise<void> {
    const call = this.ledger.history.begin();
    const attempt = { kind, name, call, host: host.name, versionMax: Infinity };
    this.ledger.changes.attempts.push(attempt);
    try {
      await admin[`${kind}Member`](name);
      host.mark("kv.group-changed");
      if (kind === "replace") host.mark("kv.disk-replaced");
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      call.code = error.code;
      host.mark("kv.change-refused");
    }
    // Record that this request can cause no further membership change, unless its outcome is unknown. Such a request
    // may still be in flight.
    if (call.code !== "indeterminate") attempt.versionMax = -1;
  }

  /** Checks that a backup is complete, and contains everything that the server had applied before it was requested. */
  async #checkBackup(host: Host, admin: KvAdmin, name: string): Promise<void> {
    const applied = (await admin.health(name))?.applied ?? 0;
    const backup = await admin.backup(name).catch(ignoreReplicaError);
    if (backup === undefined) return;
    decodeBackup(backup.bytes);
    host.always(backup.index >= applied, "kv.outcomes", () => ({ backupIndex: backup.index, applied }));
  }

  /**
   * Replaces each member that has lost its data and so has the role "waiting". Repeats that until every member with an
   * undamaged disk is a voter. Members with damaged disks get only one attempt.
   */
  async #replaceLostDisks(host: Host, admin: KvAdmin): Promise<void> {
    const { ledger } = this;
    const isDue = (name: string): boolean =>
      !ledger.voters.includes(name) || ledger.isSpare(name) || this.#folderChanges.has(name) || !this.#isSeated(name);
    let names = ledger.staying.map(({ name }) => name);
    while (names.length > 0) {
      this.#step = `${names.join(", ")} must become a voter again`;
      for (const name of names)
        if ((await admin.status(name))?.role === "waiting") await this.#change(host, admin, { kind: "replace", name });
      await host.timers.sleep(POLL_US);
      names = ledger.staying.map(({ name }) => name).filter((name) => ledger.isSound(name) && isDue(name));
    }
  }

  /** Returns true if the host's server has the member id that the group's configuration lists for that host. */
  #isSeated(host: string): boolean {
    return this.ledger.staying.some(({ id, name }) => name === host && id === this.ledger.ids.get(host));
  }

  async #swapFolder(host: Host, admin: KvAdmin, store: KvOptions, random: Random): Promise<void> {
    const { ledger } = this;
    const { voters } = ledger;
    // Skip the swap if any member is already damaged, catching up or leaving, because the swap costs the group a
    // member.
    const count = Math.max(ledger.staying.length, membersOf(ledger.newest.configuration).length);
    if (voters.length < count || !voters.every((name) => ledger.isSound(name))) return;
    const leader = (await admin.status(voters[0]!))?.leader ?? null;
    if (leader === null || !(await admin.group(leader))?.isLeader) return;
    const name = random.pick(voters.filter((voter) => voter !== leader));
    const files = this.#control.host(name).disk.durableView();
    const copy = files.filter(({ path }) => path.startsWith(`${FOLDER}/`));
    const isOutdated = async (): Promise<boolean> => {
      const client = createKvClient(host, store);
      const { type } = await client.invoke({ f: "put", key: "operator", value: name }).finally(() => client.close());
      await host.timers.sleep(4 * POLL_US);
      const lag = (await admin.health(leader))?.members.find((member) => member.name === name)?.lag;
      return type === "ok" && lag === 0;
    };
    const waits = async (change: FolderChange): Promise<void> => {
      this.#step = `${name} has an older copy of its folder, but not the role waiting`;
      this.#folderChanges.set(name, change);
      do await host.timers.sleep(POLL_US);
      while (this.#folderChanges.has(name) || (await admin.status(name))?.role !== "waiting");
    };
    // Sometimes test that the member with the older copy does not help to elect a candidate that lacks a committed
    // entry. That needs an odd number of voters, because only then can two quorums share just this one member.
    if (voters.length % 2 === 1 && random.chance(600_000)) {
      const stale = voters.filter((voter) => voter !== leader && voter !== name).slice(0, (voters.length - 1) / 2);
      const informed = ledger.nodes.filter((node) => node !== name && !stale.includes(node));
      const releases = [this.#cut(stale, informed)];
      if (await isOutdated()) {
        releases.push(this.#cut([name], informed));
        await waits(this.#briefBoots(copy));
      }
      for (const release of releases) release();
    } else if (await isOutdated()) await waits({ kind: "older-copy", files: copy });
    await this.#replaceLostDisks(host, admin);
  }

  /**
   * Returns a folder change after which the server boots several times from an older copy, and then with an empty
   * folder. After a boot, a member waits up to an election timeout for its peers' replies before it may vote. Each of
   * these boots is shorter than that, so a correct member votes in none of them.
   */
  #briefBoots(files: FolderCopy): FolderChange {
    const forUs = Math.floor((this.#context.settings.electionTimeoutUsMin * 9) / 10);
    let next: FolderChange = { kind: "erase" };
    for (let i = 0; i < CONTESTED_BOOTS; i++) next = { kind: "older-copy", files, brief: { forUs, next } };
    return next;
  }

  /** Blocks the network between two sets of hosts, and returns a function that ends the block. */
  #cut(side: readonly string[], other: readonly string[]): () => void {
    const pairs = [...pairsBetween(side, other), ...pairsBetween(other, side)];
    return this.#control.network.addRule({ pairs, props: { block: true }, fault: null });
  }
}

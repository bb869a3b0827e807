/**
 * Puts one member of a group into each phase in which a replica serves no calls (systems/raft/replica/state.ts), in the
 * ways that docs/libraries/ describes. The member stays there through faults, restarts and elections, and must behave as
 * the manual promises. The drill then applies the manual's remedy, after which every member must have the right state.
 */
import { crc32 } from "../../../systems/kit/checksum.ts";
import { FROM_INITIAL } from "../../../systems/raft/group-id.ts";
import { backUpFolder, REPLICA_DEFAULTS, type ReplicaBackup, type ReplicaStatus } from "../../../systems/raft/index.ts";
import { segmentOf } from "../../../systems/raft/recovery.ts";
import type { Request } from "../../../systems/raft/replica/decision.ts";
import { recordFounders } from "../../../systems/raft/replica/founders.ts";
import { HEADER_BYTES } from "../../../systems/raft/snapshot-file.ts";
import { type Counter, codeOf, type DrillGroup, type Files, PROPERTY, type Start, type State } from "./drill-group.ts";
import { expectEqual } from "./history.ts";

/** What the manual promises for a member that serves no calls. */
type Refusal = {
  readonly role: ReplicaStatus["role"];
  readonly problem: RegExp;
  /** True if the member knows its problem from its folder, and so must never serve, not even just after a start. */
  readonly isImmediate?: boolean;
  readonly changesNoFile?: boolean;
  /** True if the member may still count towards a quorum. */
  readonly mayVote?: boolean;
};

/** One more than the number of changes that may wait at a member. */
const CHANGES_AT_ONCE = 65;

/** Each public method is one drill. The victim is the member that must serve no calls. */
export class Drill {
  readonly #group: DrillGroup;
  readonly #victim: string;
  readonly #others: readonly string[];
  readonly #isUnderFaults: () => boolean;
  /** The options of all members, as far as they differ from `DrillGroup.options`. */
  #common: Start = {};

  constructor(group: DrillGroup, isUnderFaults: () => boolean) {
    this.#group = group;
    this.#victim = group.host.random.pick(group.names);
    this.#others = group.names.filter((name) => name !== this.#victim);
    this.#isUnderFaults = isUnderFaults;
  }

  async olderCopy(): Promise<void> {
    await this.#found({ canChange: this.#tossCoin() });
    await this.#untilDetected(/older copy/, false, () => this.#group.filesOf(this.#victim));
  }

  /** A founder that has lost its disk is started with `isClusterFirst`, although the manual forbids that. */
  async foundsAgain(): Promise<void> {
    await this.#found({ canChange: this.#tossCoin() });
    await this.#untilDetected(/disk is new|holds no member|older copy/, true, () => []);
  }

  async damagedFolder(): Promise<void> {
    const { random } = this.#group.host;
    await this.#found({ canChange: this.#tossCoin() });
    await this.#restartWith(random.pick([erased, flipping(/^identity/, 5), flipping(/^founders/, 5), withoutLog]));
    await this.#linger({ role: this.#roleWithoutFolder(), problem: /./, isImmediate: true, changesNoFile: true });
    await this.#replaceIfAllowed();
  }

  /** With `hasRepair`, a member waits in its start until its peers have sent it a snapshot. */
  async damagedSnapshot(): Promise<void> {
    const group = this.#group;
    await this.#found({ raft: { ...group.options.raft, hasRepair: true, snapshotThresholdEntries: 2 } });
    const flip = flipping(/^snapshot-/, HEADER_BYTES);
    for (let isRepaired = false; !isRepaired || this.#isUnderFaults(); ) {
      while (!group.filesOf(this.#victim).some(({ name }) => name.startsWith("snapshot-")))
        await group.write(group.names);
      await group.changeFiles(this.#victim, flip);
      const starting = this.#startVictim();
      await group.until(`${this.#victim} must repair its snapshot`, async () => {
        // A repair waits until the group has committed as many entries as the victim had.
        await group.write(this.#others);
        isRepaired = group.processOf(this.#victim) !== null && (await group.serves(this.#victim));
        return isRepaired || /stays out/.test(group.statusOf(this.#victim)?.problem ?? "");
      });
      await starting;
      if (isRepaired) continue;
      // No repair is safe if a crash has also torn the end of the log. Undo the damage, and try again.
      await this.#restartWith(flip);
      await group.allServe();
    }
  }

  async wrongOptions(): Promise<void> {
    const group = this.#group;
    const { names, host } = group;
    await this.#found({ canChange: this.#tossCoin() });
    const lists = [names.toReversed(), [...names, "n9"], names.filter((name) => name !== this.#others[1])];
    const wrong = host.random.pick<Start>([
      ...lists.map((members) => ({ members })),
      { restore: await this.#backUp() },
    ]);
    await this.#restartWith(unchanged, wrong);
    const problem = wrong.restore ? /needs an empty folder/ : /was founded by/;
    await this.#linger({ role: "refused", problem, isImmediate: true, changesNoFile: true });
    await this.#startVictim();
    await group.allServe();
  }

  /** The victim's folder names another group. */
  async otherGroup(): Promise<void> {
    const group = this.#group;
    await this.#found({ canChange: true });
    await group.stop(this.#victim);
    // These calls wait for the stopped victim, so the last one exceeds the limit. All of them must end.
    const replace = (counter: Counter): Promise<unknown> => counter.replaceMember(this.#victim).catch(codeOf);
    await group.call(this.#others, (it) => Promise.all(Array.from({ length: CHANGES_AT_ONCE }, () => replace(it))));
    const file = { founders: group.names, group: { origin: FROM_INITIAL, nonce: 1 }, ballot: null };
    await group.on(this.#victim, (host) => recordFounders(host, group.options.folder, file));
    await this.#startVictim();
    await this.#linger({ role: "refused", problem: /another group/ });
    await this.#isRefused({ kind: "replace", name: this.#victim });
    await this.#restartWith(erased);
    await this.#admit("replace");
  }

  async removed(): Promise<void> {
    const group = this.#group;
    await this.#found({ canChange: true });
    await this.#remove(this.#victim, this.#others);
    await this.#linger({ role: "removed", problem: /has been removed/ });
    await this.#isRefused({ kind: "add", name: this.#victim });
    await this.#restartWith(erased);
    await this.#admit("add");
    for (const name of this.#others) await this.#remove(name, [this.#victim]);
    await this.#isRefused({ kind: "remove", name: this.#victim }, [this.#victim]);
    await group.write([this.#victim]);
  }

  /** A group is restored, and the victim gets an older backup than the other founders. */
  async otherBackup(): Promise<void> {
    const group = this.#group;
    await this.#found({});
    const older = await this.#backUp();
    await group.write(group.names);
    // A member that is killed may have applied a command that it has not stored.
    const restore = await group.until(`the folder of ${this.#victim} must have all commands`, async () => {
      await this.#startVictim();
      const applied = await group.call([this.#victim], (counter) => counter.read(() => counter.status().applied));
      const backup = await this.#backUpFolder({});
      return typeof applied === "number" && typeof backup !== "string" && backup.index >= applied ? backup.bytes : null;
    });
    this.#common = { restore };
    for (const name of group.names) await group.changeFiles(name, erased);
    await this.#startVictim({ restore: older, isFirst: true });
    await group.start(this.#others, { ...this.#common, isFirst: true });
    await this.#linger({ role: "refused", problem: /first state differs/ });
    await this.#restartWith(erased, { isFirst: true });
    await group.allServe();
  }

  async olderCode(): Promise<void> {
    const group = this.#group;
    await this.#found({ canChange: true });
    await group.start(this.#others, { ...this.#common, ...NEXT_VERSION });
    await this.#staysAtFirstVersion();
    await this.#startVictim(NEXT_VERSION);
    await group.until("the group must move to version 1", () => group.statusOf(this.#victim)?.version === 1);
    await this.#startVictim();
    await this.#linger({ role: "refused", problem: /version 1/ });
    if (this.#tossCoin()) {
      await this.#restartWith(erased);
      await this.#isRefused({ kind: "replace", name: this.#victim });
    }
    await this.#startVictim(NEXT_VERSION);
    await this.#admit("replace");
  }

  async upgradeThrows(): Promise<void> {
    const group = this.#group;
    const upgrade = (state: State): never => {
      NEXT_VERSION.upgrade(state);
      throw new RangeError("This upgrade throws on purpose.");
    };
    await this.#found(this.#withoutSnapshots());
    await group.start(group.names, { ...this.#common, version: 1, upgrade });
    await this.#staysAtFirstVersion();
    // This upgrade passes its trial, because no command has been applied to a copy of the state.
    const live = new WeakSet<State>();
    await this.#startVictim({
      version: 1,
      apply: (state, command) => {
        live.add(state);
        return group.options.apply(state, command);
      },
      upgrade: (state) => (live.has(state) ? upgrade(state) : NEXT_VERSION.upgrade(state)),
    });
    await group.start(this.#others, { ...this.#common, ...NEXT_VERSION });
    await this.#linger({ role: "refused", problem: /throws on purpose/ });
    await this.#startVictim(NEXT_VERSION);
    await group.allServe();
  }

  /** A new command throws only on the victim. */
  async diverges(): Promise<void> {
    const group = this.#group;
    // The manual has two remedies: a restart with the right code, or a replacement.
    const isReplaced = this.#tossCoin();
    await this.#found({ ...this.#withoutSnapshots(), canChange: isReplaced });
    await this.#startVictim(this.#throwingAt(group.total + 1));
    await group.write(this.#others);
    await this.#linger({ role: "refused", problem: /differs from that of a quorum|share its state/, mayVote: true });
    if (isReplaced) await group.changeFiles(this.#victim, erased);
    await this.#startVictim();
    await this.#admit("replace");
    const agrees = (name: string): boolean => group.statusOf(name)?.divergence === null;
    await group.until("no member may report a divergence any more", () => group.names.every(agrees));
  }

  /** A command that has succeeded throws when the restarted victim applies it again. */
  async replayThrows(): Promise<void> {
    const group = this.#group;
    await this.#found(this.#withoutSnapshots());
    const wrong = this.#throwingAt(group.total);
    // A member that is killed may not have recorded yet that the command has succeeded.
    await group.until("backUpFolder must refuse an apply that throws in the replay", async () => {
      await this.#startVictim();
      await group.allServe([this.#victim]);
      await group.changeFiles(this.#victim, unchanged);
      return (await this.#backUpFolder(wrong)) === "refused";
    });
    await this.#startVictim(wrong);
    await this.#linger({ role: "refused", problem: /had succeeded before/ });
    await this.#startVictim();
    await group.allServe();
  }

  /** Founds the group with these options. */
  async #found(common: Start): Promise<void> {
    const group = this.#group;
    this.#common = common;
    await group.start(group.names, { ...common, isFirst: true });
    await group.write(group.names);
    await group.allServe();
  }

  #startVictim(start: Start = {}): Promise<void> {
    return this.#group.start([this.#victim], { ...this.#common, ...start });
  }

  async #restartWith(change: (files: Files) => Files, start: Start = {}): Promise<void> {
    await this.#group.changeFiles(this.#victim, change);
    await this.#startVictim(start);
  }

  #tossCoin(): boolean {
    return this.#group.host.random.chance(500_000);
  }

  /** Keeps the victim in its phase for as long as the faults last, and at least through each disturbance. */
  async #linger(refusal: Refusal): Promise<void> {
    const group = this.#group;
    const checksums = (): unknown => group.filesOf(this.#victim).map(({ name, bytes }) => [name, crc32(bytes)]);
    const before = checksums();
    const disturbances = [
      () => group.start([this.#victim]),
      // The peers forget what they knew of the victim.
      () => group.start(group.names),
      () => group.write(this.#others),
      () => (refusal.mayVote ? group.write(this.#others) : this.#countsAsDown()),
    ];
    const first = group.host.random.below(disturbances.length);
    for (let i = 0; ; i++) {
      await this.#refusesCalls(refusal);
      if (this.#isUnderFaults()) group.host.mark(`kv.${refusal.role}-under-faults`);
      else if (i >= disturbances.length) break;
      await disturbances[(first + i) % disturbances.length]!();
    }
    if (refusal.changesNoFile) this.#expect("the files of a member that stays out", checksums(), before);
  }

  async #refusesCalls({ role, problem, isImmediate }: Refusal): Promise<void> {
    const group = this.#group;
    await group.until(`${this.#victim} must have the role ${role}, and a problem that matches ${problem}`, () => {
      const status = group.statusOf(this.#victim);
      if (isImmediate)
        this.#expect("a member that must stay out", { serves: status?.problem === null }, { serves: false });
      return status?.role === role && problem.test(status.problem ?? "");
    });
    const codes = await group.call([this.#victim], async (counter) => {
      // The host may have crashed since, and a new process needs some time to find the problem again.
      if (counter.status().role !== role) return [];
      const local = async (): Promise<unknown> => counter.readLocal(() => "served");
      const calls = [counter.submit(0), counter.read(() => "served"), counter.backup(), local()];
      return await Promise.all(calls.map((call) => call.catch(codeOf)));
    });
    for (const code of [codes].flat()) this.#expect(`a call at a member with the role ${role}`, code, "unavailable");
  }

  /** Checks that the victim and one other member are no quorum. */
  async #countsAsDown(): Promise<void> {
    const group = this.#group;
    const [stopped, left] = this.#tossCoin() ? this.#others : this.#others.toReversed();
    const process = group.processOf(this.#victim);
    const isOut = process !== null && group.statusOf(this.#victim)!.problem !== null;
    const resume = await group.stop(stopped!);
    const serves = await group.serves(left!);
    if (isOut && group.processOf(this.#victim) === process)
      this.#expect(`${left}, with only ${this.#victim}, which stays out`, { serves }, { serves: false });
    await resume();
  }

  /**
   * Gives the victim the files that `take` has returned before a command. Only a running peer that remembers the victim
   * can detect that, so this is repeated until one has. The victim must then stay out even if all peers forget.
   */
  async #untilDetected(problem: RegExp, isFirst: boolean, take: () => Files): Promise<void> {
    const group = this.#group;
    const names = (): string[] => group.filesOf(this.#victim).map(({ name }) => name);
    const isDetected = (): boolean =>
      problem.test(group.statusOf(this.#victim)?.problem ?? "") &&
      (names().includes("older-copy") || !names().includes("identity"));
    for (let hasDetected = false; !hasDetected; ) {
      const files = take();
      await group.write(group.names);
      await group.allServe([this.#victim]);
      await group.changeFiles(this.#victim, () => files);
      // Both peers now store all that the victim has forgotten, so nothing is lost even if the victim goes on.
      await group.write(this.#others);
      await this.#startVictim({ isFirst });
      const step = `${this.#victim} must report its folder, with a problem that matches ${problem}`;
      await group.until(step, async () => (hasDetected = isDetected()) || (await group.serves(this.#victim)));
    }
    await this.#linger({ role: this.#roleWithoutFolder(), problem, isImmediate: true });
    await this.#replaceIfAllowed();
  }

  #roleWithoutFolder(): ReplicaStatus["role"] {
    return this.#common.canChange ? "waiting" : "refused";
  }

  async #replaceIfAllowed(): Promise<void> {
    if (this.#common.canChange) return await this.#admit("replace");
    await this.#isRefused({ kind: "replace", name: this.#victim });
    await this.#group.allServe(this.#others);
  }

  /** Adds or replaces the victim if it waits for that, until it votes and serves. */
  async #admit(kind: "add" | "replace"): Promise<void> {
    const group = this.#group;
    await group.until(`${this.#victim} must vote again`, async () => {
      const role = group.statusOf(this.#victim)?.role;
      // A host that crashes while it joins waits again, and is then a member that must be replaced.
      if (role === "waiting" && (await this.#change({ kind, name: this.#victim })) === "refused")
        kind = kind === "add" ? "replace" : "add";
      return (role === "follower" || role === "leader") && (await group.serves(this.#victim));
    });
    await group.allServe();
  }

  /** The code "refused" means that an earlier attempt, whose outcome was unknown, has removed the member. */
  async #remove(name: string, callers: readonly string[]): Promise<void> {
    await this.#group.until(`${name} must be removed`, async () => {
      const code = await this.#change({ kind: "remove", name }, callers);
      return code === undefined || code === "refused";
    });
  }

  async #isRefused(request: Request, callers: readonly string[] = this.#others): Promise<void> {
    const what = `the call to ${request.kind} ${request.name}`;
    const code = await this.#group.until(`${what} must be refused`, async () => {
      const result = (await this.#change(request, callers)) ?? "done";
      return result !== "unavailable" && result;
    });
    this.#expect(what, code, "refused");
  }

  #change({ kind, name }: Request, callers: readonly string[] = this.#others): Promise<unknown> {
    return this.#group.call(callers, (counter) => counter[`${kind}Member`](name));
  }

  async #backUp(): Promise<Uint8Array> {
    const group = this.#group;
    return await group.until("a member must take a backup", async () => {
      const backup = await group.call(group.names, (counter) => counter.backup());
      return typeof backup === "string" ? null : backup.bytes;
    });
  }

  /** Stops the victim, and returns the backup of its folder, or the code of the error. */
  async #backUpFolder(code: Start): Promise<ReplicaBackup | string> {
    const group = this.#group;
    await group.stop(this.#victim);
    return await group.on(this.#victim, (host) => backUpFolder(host, { ...group.options, ...code }).catch(codeOf));
  }

  async #staysAtFirstVersion(): Promise<void> {
    const group = this.#group;
    await group.write(group.names);
    await group.host.timers.sleep(group.options.raft.electionTimeoutUsMax);
    await group.allServe();
    for (const name of group.names) this.#expect(`the version of ${name}`, group.statusOf(name)?.version ?? 0, 0);
  }

  /** With these options, a restarted member applies all commands again. */
  #withoutSnapshots(): Start {
    const { snapshotThresholdEntries } = REPLICA_DEFAULTS;
    return { raft: { ...this.#group.options.raft, snapshotThresholdEntries } };
  }

  #throwingAt(unknown: number): Start {
    const apply = (state: State, command: number): number => {
      if (command === unknown) throw new RangeError("This code does not know the command.");
      return this.#group.options.apply(state, command);
    };
    return { apply };
  }

  #expect(about: string, actual: unknown, expected: unknown): void {
    expectEqual(this.#group.host, PROPERTY, `${about} in ${this.#group.options.folder}`, actual, expected);
  }
}

const erased = (): Files => [];
/** Writing the same files again makes all of them durable. */
const unchanged = (files: Files): Files => files;
const withoutLog = (files: Files): Files => files.filter(({ name }) => segmentOf(name) === null);

/** Returns a change that flips one bit at `offset` of each file whose name matches. */
function flipping(damaged: RegExp, offset: number): (files: Files) => Files {
  return (files) =>
    files.map(({ name, bytes }) => ({
      name,
      bytes: bytes.map((byte, i) => byte ^ Number(i === offset && damaged.test(name))),
    }));
}

const NEXT_VERSION = { version: 1, upgrade: (state: State): void => void (state.schema += 1) };

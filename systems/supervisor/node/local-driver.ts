/** The scheduler's Driver for processes on this machine. Its agents are slots, each with a port for clients. */
import fs from "node:fs";
import { join } from "node:path";
import { codeOf, messageOf } from "../../../runtime/real/errors.ts";
import type { Host } from "../../../sim/host.ts";
import type { Method, RequestOf, ResponseOf } from "../../etcd/handler.ts";
import { DecodeError } from "../../kit/decode-error.ts";
import { orExit } from "../../kit/files.ts";
import {
  type AgentReport,
  type Driver,
  type Member,
  type MemberStatus,
  nameOf,
  revisionBumpOf,
  type Remains,
  type Start,
  type Task,
} from "../driver.ts";
import { addressesOf, requireFree, slotsOf, urlOf } from "./addresses.ts";
import { call } from "./calls.ts";
import { Processes } from "./processes.ts";
import type { MemberProgram } from "./programs.ts";
import { type RecordedTask, type TaskFile, writeTaskFile } from "./task-file.ts";

type Numbered = Pick<Task, "number">;

const LOG_TAIL_BYTES = 1_024;

export class LocalDriver implements Driver {
  /** The message of the latest failed operation, or "" if none has failed since a member last started. */
  problem = "";
  readonly #host: Host;
  readonly #program: MemberProgram;
  /** The directory that holds the members' data directories and log files. */
  readonly #folder: string;
  readonly #processes: Processes = new Processes();
  /** The numbers of the tasks that are expected to be running. If one of them ends, that is logged. */
  readonly #expected: Set<number>;
  #file: TaskFile;
  #queue: Promise<unknown> = Promise.resolve();
  #isClosed = false;

  constructor(host: Host, program: MemberProgram, folder: string, file: TaskFile) {
    this.#host = host;
    this.#program = program;
    this.#folder = folder;
    this.#file = file;
    this.#expected = new Set(file.tasks.map(({ number }) => number));
  }

  peerUrlOf(task: Task): string {
    return urlOf(addressesOf(this.#file, task).peer);
  }

  directoryOf(task: Numbered): string {
    return join(this.#folder, nameOf(task));
  }

  pidOf(task: Numbered): number | null {
    return this.#processes.pidOf(this.#markerOf(task));
  }

  survey(): Promise<readonly AgentReport[]> {
    return this.#runSerially("survey the members", [], async () => {
      const ended = this.#file.tasks.filter((task) => this.pidOf(task) === null);
      for (const task of ended) {
        if (!this.#expected.delete(task.number)) continue;
        this.#host.log(`${nameOf(task)} has ended.`, () => ({ output: tailOf(`${this.directoryOf(task)}.log`) }));
      }
      const numbersOn = (slot: string): number[] =>
        ended.flatMap(({ agent, number }) => (agent === slot ? number : []));
      return slotsOf(this.#file).map((agent) => ({ agent, session: 1, ended: numbersOn(agent) }));
    });
  }

  /** Starts a member's process. After a failure the task counts as not started, and the scheduler tries again. */
  launch(task: Task, start: Start): Promise<void> {
    const launch = async (): Promise<void> => {
      if (this.#isClosed || task.number <= this.#file.highest) return;
      await this.#requireLock();
      if (start.kind === "reseed" && (await this.#remainsOf(start.from)).position === null)
        return await this.#record(task);
      const { client, control, peer } = addressesOf(this.#file, task);
      await requireFree([client, control, peer]);
      fs.mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
      const directory = this.directoryOf(task);
      const peers = start.kind === "join" ? start.peers : [];
      const { flags, indexMin } =
        start.kind === "reseed"
          ? await this.#program.reseed(this.directoryOf(start.from), directory, {
              peerUrl: urlOf(peer),
              bump: revisionBumpOf(task, start),
            })
          : { flags: [], indexMin: Math.max(0, ...peers.map((each) => this.#recordOf(each)?.indexMin ?? 0)) };
      const command = [
        ...this.#program.command,
        ...flags,
        this.#markerOf(task),
        `--name=${nameOf(task)}`,
        `--data-dir=${directory}`,
        `--listen-client-urls=${urlOf(client)},${urlOf(control)}`,
        `--advertise-client-urls=${urlOf(client)}`,
        `--listen-peer-urls=${urlOf(peer)}`,
        `--initial-advertise-peer-urls=${urlOf(peer)}`,
        `--initial-cluster=${[...peers, task].map((each) => `${nameOf(each)}=${this.peerUrlOf(each)}`).join()}`,
        `--initial-cluster-state=${start.kind === "join" ? "existing" : "new"}`,
      ];
      const before = this.#file;
      // Record the task before starting it, so that a later boot always knows to look for its process.
      await this.#record(task, { indexMin });
      await this.#processes.start(this.#markerOf(task), command, `${directory}.log`).catch(async (error: unknown) => {
        await this.#save(before);
        throw error;
      });
      this.#expected.add(task.number);
      this.problem = "";
      this.#host.log(`${nameOf(task)} has started.`, () => ({ pid: this.pidOf(task), url: urlOf(client) }));
    };
    return this.#runSerially(`start ${nameOf(task)}`, undefined, launch);
  }

  stop(task: Task): Promise<Remains | null> {
    return this.#runSerially(`stop ${nameOf(task)}`, null, async () =>
      (await this.#fence(task)) ? await this.#remainsOf(task) : null,
    );
  }

  /**
   * Stops a task and deletes its data. If the data may be the only copy of a write, because it was ever unreadable or
   * no member runs, it is renamed to `.kept` instead.
   */
  destroy(task: Task): Promise<boolean> {
    return this.#runSerially(`delete ${nameOf(task)}`, false, async () => {
      if (!(await this.#fence(task))) return false;
      const directory = this.directoryOf(task);
      if (fs.existsSync(directory)) {
        const { position } = await this.#remainsOf(task).catch(() => ({ position: null }));
        const isAlone = position !== null && this.#file.tasks.every((other) => this.pidOf(other) === null);
        const isKept = isAlone || this.#recordOf(task)?.wasUnreadable === true;
        // Rename before deleting, so that an interrupted deletion does not leave what looks like a damaged member.
        fs.renameSync(directory, `${directory}.${isKept ? "kept" : "deleted"}`);
        if (isKept) this.#host.log(`Keeps ${directory}.kept, which may hold writes that no member has.`);
      }
      for (const name of fs.existsSync(this.#folder) ? fs.readdirSync(this.#folder) : []) {
        if (name.startsWith(`${nameOf(task)}.`) && !name.endsWith(".kept"))
          await fs.promises.rm(join(this.#folder, name), { recursive: true, force: true });
      }
      await this.#save({ ...this.#file, tasks: this.#file.tasks.filter(({ number }) => number !== task.number) });
      this.#processes.forget(this.#markerOf(task));
      return true;
    });
  }

  /**
   * Prevents further launches, and kills all members unless `keepsMembers`. Returns false if a member could not be
   * killed.
   */
  close(keepsMembers: boolean): Promise<boolean> {
    this.#isClosed = true;
    return this.#runSerially("stop the members", false, async () => {
      if (keepsMembers) return true;
      await this.#requireLock();
      this.#expected.clear();
      const killed = await Promise.all(this.#file.tasks.map((task) => this.#processes.kill(this.#markerOf(task))));
      return !killed.includes(false);
    });
  }

  async status(task: Task): Promise<MemberStatus | null> {
    const status = await this.#call(task, "maintenance/status");
    if (status === null) return null;
    return { hasLeader: status.leader !== "0", ...(await this.#program.localStatusOf(this.#controlUrlOf(task))) };
  }

  async members(via: Task): Promise<readonly Member[] | null> {
    // Make a linearizable read first, because etcd serves the member list from local state, which may be stale.
    if ((await this.#call(via, "kv/range", { key: "\0", count_only: true })) === null) return null;
    const { members } = (await this.#call(via, "cluster/member/list")) ?? {};
    return members?.map(({ ID, peerURLs, isLearner }) => ({ id: ID, peerUrl: peerURLs.join(), isLearner })) ?? null;
  }

  async addLearner(via: Task, task: Task): Promise<void> {
    await this.#call(via, "cluster/member/add", { peerURLs: [this.peerUrlOf(task)], isLearner: true });
  }

  async promote(via: Task, id: string): Promise<void> {
    await this.#call(via, "cluster/member/promote", { ID: id });
  }

  async remove(via: Task, id: string): Promise<void> {
    await this.#call(via, "cluster/member/remove", { ID: id });
  }

  /** Calls a member, but only if its process is running, because another program could be listening at its address. */
  async #call<M extends Method>(
    task: Task,
    method: M,
    fields: Partial<RequestOf<M>> = {},
  ): Promise<ResponseOf<M> | null> {
    const isRunning = await this.#runSerially(`find ${nameOf(task)}`, false, async () => this.pidOf(task) !== null);
    return isRunning ? await call(this.#controlUrlOf(task), method, fields) : null;
  }

  #controlUrlOf(task: Task): string {
    return urlOf(addressesOf(this.#file, task).control);
  }

  /**
   * Returns the task's unique command-line flag, which identifies its process and gives each new cluster its own id.
   */
  #markerOf(task: Numbered): string {
    return `--initial-cluster-token=${this.#file.id}-${task.number}`;
  }

  #recordOf(task: Numbered): RecordedTask | undefined {
    return this.#file.tasks.find(({ number }) => number === task.number);
  }

  /**
   * Exits if the data directory's lock was lost. Only the host's disk detects that, and members are changed without it,
   * so this makes a disk call first.
   */
  #requireLock(): Promise<void> {
    return orExit(this.#host, () => this.#host.disk.syncDir("/"));
  }

  async #fence(task: Task): Promise<boolean> {
    await this.#requireLock();
    if (this.#recordOf(task) === undefined) await this.#record(task);
    this.#expected.delete(task.number);
    return await this.#processes.kill(this.#markerOf(task));
  }

  /**
   * Returns where an ended task's log ends, or a null position if its data is damaged or incomplete. Rejects if the
   * data is temporarily unreadable.
   */
  async #remainsOf(task: Task): Promise<Remains> {
    try {
      const last = await this.#program.positionOf(this.directoryOf(task));
      const isWhole = last !== null && last.index >= (this.#recordOf(task)?.indexMin ?? 0);
      return { position: isWhole ? last : null };
    } catch (error) {
      if (this.#recordOf(task)?.wasUnreadable !== true) {
        this.#host.log(`The data of ${nameOf(task)} cannot be used: ${messageOf(error)}`);
        await this.#record(task, { wasUnreadable: true });
      }
      if (error instanceof DecodeError || ["damaged", "foreign"].includes(codeOf(error) ?? ""))
        return { position: null };
      throw error;
    }
  }

  #record({ number, agent }: Task, change: Partial<RecordedTask> = {}): Promise<void> {
    const record = { number, agent, indexMin: 0, wasUnreadable: false, ...this.#recordOf({ number }), ...change };
    const tasks = [...this.#file.tasks.filter((task) => task.number !== number), record];
    return this.#save({ ...this.#file, highest: Math.max(number, this.#file.highest), tasks });
  }

  async #save(file: TaskFile): Promise<void> {
    await orExit(this.#host, () => writeTaskFile(this.#host, file));
    this.#file = file;
  }

  /**
   * Runs `work` after all earlier work. On failure it resolves to `otherwise`, and logs the error unless it is a
   * repeat.
   */
  #runSerially<T>(what: string, otherwise: T, work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work).catch((error: unknown) => {
      const problem = `Cannot ${what}: ${messageOf(error)}`;
      if (problem !== this.problem) this.#host.log(problem);
      this.problem = problem;
      return otherwise;
    });
    this.#queue = result;
    return result;
  }
}

function tailOf(file: string): string {
  try {
    const fd = fs.openSync(file, "r");
    try {
      const bytes = Buffer.alloc(LOG_TAIL_BYTES);
      const start = Math.max(0, fs.fstatSync(fd).size - bytes.length);
      return bytes.toString("utf8", 0, fs.readSync(fd, bytes, 0, bytes.length, start));
    } finally {
      fs.closeSync(fd);
    }
  } catch {
    return "";
  }
}

/** One task on an agent: an etcd member in a nested host, and the folder that outlives it. */
import { DiskError, type Host } from "../../sim/host.ts";
import { MemberError } from "../etcd/open/identity.ts";
import { type RunningMember, startMember } from "../etcd/open/member.ts";
import { backUpMember, describeLog } from "../etcd/open/offline-backup.ts";
import type { EtcdServerSettings } from "../etcd/server.ts";
import { makeFolders, removeTree } from "../kit/folders.ts";
import { type NestedHost, nestHost } from "../kit/nested-host.ts";
import { nameOf, type Remains, revisionBumpOf, type Start, type Task } from "./driver.ts";
import { logEndOf } from "./lost-writes.ts";
import { clientAddressOf, peerPortOf, peerUrlOf } from "./protocol.ts";

function folderOf(task: Task): string {
  return `/tasks/${nameOf(task)}`;
}

/**
 * Runs `read` on a task's data folder. Returns null if the data is damaged, and rejects with DiskError if the disk
 * fails.
 */
async function readFolder<T>(host: Host, task: Task, read: (host: Host) => Promise<T>): Promise<T | null> {
  const reader = nestHost(host, { label: `${nameOf(task)}.reader`, directory: folderOf(task) });
  try {
    return await read(reader.host);
  } catch (error) {
    if (!(error instanceof MemberError)) throw error;
    host.reachable("supervisor: a survivor's data is damaged");
    return null;
  } finally {
    await reader.end();
  }
}

export class MemberTask {
  readonly task: Task;
  /** The running etcd member. Null until it serves requests, and after it has ended. */
  member: RunningMember | null = null;
  readonly #host: Host;
  #nested: NestedHost | null = null;
  /** Serializes all work on the task's data folder. */
  #queue: Promise<unknown> = Promise.resolve();
  #reading: Promise<Remains> | null = null;
  #destroying: Promise<void> | null = null;

  constructor(host: Host, task: Task) {
    this.#host = host;
    this.task = task;
  }

  /**
   * True unless the member is running. A task that has not started counts as ended: an agent launches it at once or
   * never.
   */
  get hasEnded(): boolean {
    return this.#nested?.isAlive !== true;
  }

  launch(start: Start, settings: EtcdServerSettings): void {
    const { task } = this;
    const label = nameOf(task);
    this.#host.observe("supervisor.started", () => ({ task, start }));
    const nested = nestHost(this.#host, { label, directory: folderOf(task), onExit: (why) => this.#end(why) });
    this.#nested = nested;
    this.#host.spawn(label, () =>
      this.#run(nested.host, start, settings).catch((error: unknown) => {
        if (!(error instanceof MemberError || error instanceof DiskError)) throw error;
        return this.#end(error.message);
      }),
    );
  }

  /** Stops the member, and returns where its log ends. It may reject with DiskError, and is safe to repeat. */
  stop(): Promise<Remains> {
    const ended = this.#end("The scheduler has stopped it.");
    this.#reading ??= this.#runSerially(async () => {
      await ended;
      return { position: await readFolder(this.#host, this.task, (host) => describeLog(host, logEndOf)) };
    }).finally(() => {
      this.#reading = null;
    });
    return this.#reading;
  }

  /** Stops the member, and deletes its data. It may reject with DiskError, and is safe to repeat. */
  destroy(): Promise<void> {
    const ended = this.#end("The scheduler has discarded it.");
    this.#destroying ??= this.#runSerially(() => ended.then(() => removeTree(this.#host, folderOf(this.task)))).finally(
      () => {
        this.#destroying = null;
      },
    );
    return this.#destroying;
  }

  #runSerially<T>(work: () => Promise<T>): Promise<T> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => undefined);
    return result;
  }

  async #end(reason: string): Promise<void> {
    if (!this.hasEnded || this.member !== null) this.#host.log(`${nameOf(this.task)} ends: ${reason}`);
    this.member = null;
    await this.#nested?.end();
  }

  async #run(inner: Host, start: Start, settings: EtcdServerSettings): Promise<void> {
    const { task } = this;
    const source = await this.#runSerially(async () => {
      await makeFolders(this.#host, folderOf(task));
      return start.kind === "reseed" ? await readFolder(this.#host, start.from, backUpMember) : undefined;
    });
    if (source === null) throw new MemberError("The data for the seed is lost.");
    const peers = start.kind === "join" ? start.peers : [];
    const { host, port } = clientAddressOf(task);
    const member = await startMember(inner, {
      name: nameOf(task),
      peerPort: peerPortOf(task.number),
      clientURLs: [`http://${host}:${port}`],
      initialCluster: [...peers, task].map((each) => ({ name: nameOf(each), peerURLs: [peerUrlOf(each)] })),
      isJoining: start.kind === "join",
      token: `generation-${task.generation}`,
      settings,
      ...(source === undefined ? {} : { backup: source.backup }),
      ...(start.kind === "reseed" ? { bumpRevision: revisionBumpOf(task, start) } : {}),
    });
    if (this.hasEnded) return;
    const clients = member.server.portOf(member.gateway);
    inner.net.listen(port, (connection) => clients.accept(connection));
    this.member = member;
    throw await member.dismissed;
  }
}

/**
 * Runs the scheduled jobs of programs on demand, and moves the clocks to the time at which their work is due
 * (docs/services/jobs.md).
 */
import { currentProcess, type MachineProcess } from "../../runtime/guests/machines/process.ts";
import { parseDuration } from "../../runtime/text/duration.ts";
import type { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { isServer, type Job } from "../definition.ts";
import { type Pending, sendHttp } from "../flows/http.ts";
import type { Layout } from "../layout.ts";
import { watchingChildren } from "../simulated/connections.ts";
import { type Scheduled, TIMEOUT_MS_MIN, watchTimers } from "./timers.ts";

export const ABSENT = "not scheduled";
/**
 * The port on which each program accepts requests to run a job. Only an event of the program's own host may run its
 * code.
 */
const PORT = 9;
/** A job name that matches no job. A request for it only stops the program's cron schedulers. */
const HALT = "-";
/**
 * Bounds on the wait for a job. `min` is added for a callback that returns no promise, and `max` applies to a promise
 * that never settles.
 */
const RUN_US = { min: 150_000, max: 20_000_000 };

export class Jobs {
  /** The scheduled jobs of each host's latest boot, by host name and then by job name. */
  readonly scheduled: Map<string, ReadonlyMap<string, Scheduled>> = new Map();
  /** Returns true if a job's own timer must not run it now. */
  isMuted: (name: string, periodMs: number) => boolean = () => false;
  readonly #layout: Layout;
  #undo: (() => void)[] = [];
  /**
   * The scheduled time of the latest job run, and the replicas that have run it. A replica that runs again starts a new
   * slot.
   */
  #slot = { ms: 0, nodes: new Set<string>() };

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  /**
   * Starts tracking a program's timers, and listens for requests to run them. Call it when the program boots. Returns a
   * view of the host that also tracks the timers of the program's children.
   */
  watch(host: Host): Host {
    const all = new Map<string, Scheduled>();
    const isMuted = (name: string, periodMs: number): boolean => this.isMuted(name, periodMs);
    watchTimers(isMuted, all);
    this.scheduled.set(host.name, all);
    host.net.listen(PORT, (connection) => {
      let head = "";
      const onData = (bytes: Uint8Array): void => {
        head += Buffer.from(bytes);
        if (!head.endsWith("\r\n\r\n")) return;
        const job = all.get(decodeURIComponent(head.split(" ")[1]!));
        const reply = (text: string): boolean =>
          connection.write(Buffer.from(`HTTP/1.1 200 OK\r\ncontent-length: ${text.length}\r\n\r\n${text}`));
        for (const each of all.values()) each.halt?.();
        if (!job?.isLive()) return void reply(ABSENT);
        const limit = host.timers.after(RUN_US.max, () => void reply("running"));
        void Promise.resolve(job.run(this.#slot.ms)).finally(() => {
          limit.cancel();
          host.timers.after(RUN_US.min, () => void reply("done"));
        });
      };
      return { onData, onEnd: () => connection.end() };
    });
    const parent = currentProcess();
    return watchingChildren(host, (view) => {
      const child = currentProcess()!; // Only a process of a machine has children.
      const set = (name: string, job: Scheduled): unknown => all.set(name, remoteJob(job, parent!, child));
      watchTimers(isMuted, { get: (name) => all.get(name), set, size: all.size });
      return view;
    });
  }

  /** Runs the named job on a node. Any such request also stops that node's cron schedulers until its next boot. */
  run(client: Host, node: string, name: string): Pending {
    if (name !== HALT && (this.#slot.ms === 0 || this.#slot.nodes.has(node)))
      this.#slot = {
        ms: 1000 * Math.max(this.#slot.ms / 1000 + 1, Math.floor(client.clock.wallUs() / 1e6)),
        nodes: new Set(),
      };
    if (name !== HALT) this.#slot.nodes.add(node);
    const request = { method: "GET", path: encodeURIComponent(name), headers: {} };
    return sendHttp(client, { host: node, port: PORT }, request, 2 * RUN_US.max);
  }

  /** Returns the period in milliseconds of each job that is scheduled on any host, keyed by the job's name. */
  pending(): Map<string, number> {
    const all = [...this.scheduled.values()].flatMap((ofHost) => [...ofHost]);
    return new Map(all.flatMap(([name, { isLive, periodMs }]) => (isLive() ? [[name, periodMs] as const] : [])));
  }

  /**
   * Waits until the timeouts that are not in `earlier` have fired, except those longer than `usMax`. The `earlier` jobs
   * are muted meanwhile.
   */
  async awaitNewTimeouts(client: Host, earlier: ReadonlyMap<string, number>, usMax: number): Promise<void> {
    const { isMuted } = this;
    const isAwaited = (name: string, ms: number): boolean => !earlier.has(name) && ms * 1000 <= usMax;
    const periodsMs = [...this.pending()].flatMap(([name, ms]) => (isAwaited(name, ms) ? ms : []));
    this.isMuted = (name, periodMs) => earlier.has(name) || isMuted(name, periodMs);
    // Wait at least `TIMEOUT_MS_MIN`, because shorter timeouts are not tracked.
    await client.timers.sleep(1000 * Math.max(TIMEOUT_MS_MIN, ...periodsMs) + RUN_US.min);
    this.isMuted = isMuted;
  }

  /**
   * Stops the cron schedulers of all programs. Call it before the clocks move, or they would catch up on skipped runs.
   */
  async halt(client: Host): Promise<void> {
    for (const node of this.scheduled.keys()) await this.run(client, node, HALT).response;
  }

  /**
   * Moves the wall clocks of programs and servers to `clock`, or back to the present if it is undefined. Redis keeps
   * its time, so that the jump does not expire a lock that is in use.
   */
  moveClocks(control: Control, client: Host, clock: Job["clock"]): void {
    for (const undo of this.#undo.splice(0)) undo();
    if (clock === undefined) return;
    const fault = { index: -1, kind: "clock-step", effects: 0 };
    const servers = this.#layout.nodes.filter(
      ({ definition }) => isServer(definition) && definition.server !== "redis",
    );
    this.#undo = [...this.scheduled.keys(), ...servers.map(({ name }) => name)].map((name) =>
      control.addWallFault(name, { kind: "step", byUs: 1000 * aheadMs(client, clock), fault }),
    );
  }
}

/**
 * Wraps a child process's scheduled job so that the program's main process can trigger it. The wrapper sends a message
 * to the child, because the job's code may run only in an event of the child.
 */
function remoteJob(job: Scheduled, parent: MachineProcess, child: MachineProcess): Scheduled {
  const run = (slotMs: number): Promise<void> =>
    new Promise((resolve) =>
      parent.post(child, () => void Promise.resolve(job.run(slotMs)).finally(() => child.post(parent, resolve))),
    );
  const { halt } = job;
  return {
    ...job,
    run,
    isLive: () => !child.hasEnded && job.isLive(),
    ...(halt && { halt: () => parent.post(child, halt) }),
  };
}

export function aheadMs(client: Host, clock: Job["clock"] = "0s"): number {
  return parseDuration(clock) ?? Date.parse(clock) - Math.floor(client.clock.wallUs() / 1000);
}

/**
 * Runs the scheduler as this process, with local processes as members. See systems/supervisor/docs/serve-supervisor.md.
 */
import { randomUUID } from "node:crypto";
import fs from "node:fs";
import { join, resolve } from "node:path";
import { StartError } from "../../../runtime/real/errors.ts";
import { runProgram } from "../../../runtime/real/run-program.ts";
import { type Address, type Disk, DiskError, type Host } from "../../../sim/host.ts";
import { type DiskHost, orExit } from "../../kit/files.ts";
import { type HttpListener, listenHttp } from "../../kit/node/http.ts";
import { HttpError } from "../../kit/node/routes.ts";
import { nameOf } from "../driver.ts";
import { type Scheduler, type SchedulerTiming, startScheduler } from "../scheduler.ts";
import { readState, SupervisorError } from "../state.ts";
import { clientAddressOf, requireFree, slotsOf, urlOf } from "./addresses.ts";
import { LocalDriver } from "./local-driver.ts";
import type { MemberProgram } from "./programs.ts";
import { type Layout, readTaskFile, TASK_FILE, writeTaskFile } from "./task-file.ts";

export type SupervisorConfig = {
  readonly directory: string;
  readonly http: Address;
  /** Additional host names that requests to the HTTP endpoint may use in their Host header. */
  readonly allowedHosts: readonly string[];
  readonly program: MemberProgram;
  readonly size: number;
  /** The first of the consecutive ports on which members serve clients. */
  readonly port: number;
  readonly timing: Partial<SchedulerTiming>;
  /** If true, the members keep running after the supervisor is asked to stop. */
  readonly keepsMembers: boolean;
};

const MEMBERS = "members";

/** Starts the supervisor, and resolves once it is running. The process exits when it stops. Rejects with StartError. */
export async function serveSupervisor(config: SupervisorConfig): Promise<void> {
  const { directory, program, size, port } = config;
  if (!fs.existsSync("/proc/self/cmdline")) throw new StartError("options", "The supervisor needs Linux's /proc.");
  const layout = { kind: program.kind, size, port };
  const names = { allowed: config.allowedHosts, own: [config.http.host], flag: "--allow-host" };
  const listener = await listenHttp(config.http, null, names);
  try {
    // Check the client ports only at the first start. Later, the supervisor's own members may still hold them.
    if (!fs.existsSync(join(directory, "seedbed.json")))
      await requireFree(slotsOf(layout).map((slot) => clientAddressOf(layout, slot)));
    if (!fs.existsSync(join(directory, TASK_FILE)) && fs.existsSync(join(directory, MEMBERS)))
      throw new StartError("damaged", `The data directory ${directory} has ${MEMBERS}/, but ${TASK_FILE} is missing.`);
    await runProgram((host) => run(host, config, layout, listener), {
      directory,
      format: { name: "supervisor", version: 1 },
      // Skip the host's check for lost files. `verify` refuses a directory that has had members but lost its state.
      acceptsDataLoss: true,
      verify: (disk) => verify(disk, directory, layout),
    });
  } catch (error) {
    await listener.close(0);
    throw error;
  }
}

async function verify(disk: Disk, directory: string, layout: Layout): Promise<void> {
  // No timers are needed, because only writes use them and this function only reads.
  const host = { disk, mark: () => undefined, timers: {} as DiskHost["timers"] };
  try {
    const file = await readTaskFile(host, directory);
    await readState(host, (file?.highest ?? 0) === 0);
    if (file === null || describe(file) === describe(layout)) return;
    throw new StartError(
      "options",
      `The data directory ${directory} was created ${describe(file)}. Use the same flags.`,
    );
  } catch (error) {
    if (error instanceof DiskError) throw new StartError("disk", `${directory} cannot be read: ${error.message}`);
    throw error instanceof SupervisorError ? new StartError("damaged", `${directory}: ${error.message}`) : error;
  }
}

function describe({ kind, size, port }: Layout): string {
  return `with --size ${size} and --client-port ${port}, ${kind === "etcd" ? "and with" : "and without"} --etcd`;
}

async function run(host: Host, config: SupervisorConfig, layout: Layout, listener: HttpListener): Promise<void> {
  const { directory, program, size, timing, keepsMembers } = config;
  const file = await orExit(host, async () => {
    const known = (await readTaskFile(host, directory)) ?? { ...layout, id: randomUUID(), highest: 0, tasks: [] };
    // Write the file again, because the last boot may have ended before this version was durable.
    await writeTaskFile(host, known);
    return known;
  });
  const driver = new LocalDriver(host, program, resolve(directory, MEMBERS), file);
  host.onStop(() => {
    host.spawn("stop", async () => {
      // Do not wait for the scheduler's round to finish, because the scheduler is safe to stop at any point.
      if (!(await driver.close(keepsMembers))) host.log("A member could not be stopped.");
      else host.exit(keepsMembers ? "the members keep running" : "the members were stopped");
    });
    return true;
  });
  // Treat this as the first boot if no task has ever started, because a killed first boot may have stored nothing.
  const boot = { ...host.boot, isClusterFirst: file.highest === 0 };
  const scheduler = await startScheduler({ ...host, boot }, { ...timing, driver, size });
  const endpoints = slotsOf(layout).map((slot) => urlOf(clientAddressOf(layout, slot)));
  const health = (): object => {
    const { isHealthy, waitsFor } = scheduler.view();
    if (!isHealthy) throw new HttpError(503, `The cluster has no quorum. The supervisor waits for ${waitsFor}.`);
    return { status: "ok" };
  };
  listener.serve(
    [
      { method: "GET", path: "/health", handle: health },
      { method: "GET", path: "/status", handle: () => ({ ...statusOf(scheduler, driver, layout), endpoints }) },
    ],
    (error) => host.log("request failed", () => String(error)),
  );
  host.log("serving", () => ({ url: urlOf(config.http), endpoints }));
}

function statusOf(scheduler: Scheduler, driver: LocalDriver, layout: Layout): object {
  const { members, ...view } = scheduler.view();
  // Correct the phase if a member has just ended: the phase is from the last finished round, and `members` may be
  // newer.
  const phase = view.phase === "complete" && members.length < layout.size ? "repairing" : view.phase;
  return {
    ...view,
    phase,
    problem: phase === "complete" ? "" : driver.problem,
    members: members.map((task) => ({
      name: nameOf(task),
      url: urlOf(clientAddressOf(layout, task.agent)),
      pid: driver.pidOf(task),
      directory: driver.directoryOf(task),
    })),
  };
}

/**
 * Runs a command in new network, process and mount namespaces. The namespaces are anonymous and have no link to the
 * host, so the kernel removes them, with all their processes, links and rules, when the command or this process ends in
 * any way.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import * as fs from "node:fs";
import * as os from "node:os";
import { CannotRun, findProgram, TOOLS } from "./programs.ts";
import { makeScratch, removeScratch } from "./scratch.ts";

const HOST_NETWORK = "SEEDBED_LIVE_HOST_NETWORK";
const SCRATCH = "SEEDBED_LIVE_SCRATCH";
const STARTED = "SEEDBED_LIVE_STARTED_MS";

const PROXY = /^(https?|all|grpc)_proxy$/i;

const NAMESPACES = ["--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
const AS_USER = ["--user", "--map-root-user"];
/** A shell that wraps the command. It stays as process 1 of the namespace, and reaps orphaned processes. */
const INIT = ["/bin/sh", "-c", '"$@"; exit $?', "seedbed-live"];

export function networkOf(pid: number | "self"): string {
  return fs.readlinkSync(`/proc/${pid}/ns/net`);
}

/** Throws CannotRun unless this process is in a network namespace that `runIsolated` made and that is still empty. */
export function requireIsolation(): void {
  const host = process.env[HOST_NETWORK];
  const isEmpty = Object.keys(os.networkInterfaces()).length === 0;
  if (host === undefined || host === networkOf("self") || process.ppid !== 1 || !isEmpty)
    throw new CannotRun(`this process is not in a namespace of its own. Unset ${SCRATCH}.`);
}

/**
 * Returns a scratch directory, which is removed afterwards, if this process was started by `runIsolated`. Otherwise
 * returns null.
 */
export function isolatedScratch(): string | null {
  return process.env[SCRATCH] ?? null;
}

/**
 * Returns the start time of the process that called `runIsolated`, in milliseconds since the epoch. Valid only inside
 * the isolated command.
 */
export function startedMs(): number {
  return Number(process.env[STARTED]);
}

/**
 * Runs `command` in new namespaces, and resolves to its exit code when no process is left. Aborting `signal` closes the
 * command's IPC channel.
 */
export async function runIsolated(command: readonly string[], signal: AbortSignal): Promise<number> {
  if (process.platform !== "linux")
    throw new CannotRun(
      `live runs need Linux network namespaces, and this is ${process.platform}. Use a Linux virtual machine.`,
    );
  for (const tool of Object.keys(TOOLS)) findProgram(tool);
  const unshare = [findProgram("unshare"), ...permittedFlags()];
  const scratch = makeScratch();
  try {
    const child = spawn(findProgram("setpriv"), ["--pdeathsig", "KILL", ...unshare, ...INIT, ...command], {
      env: {
        // Drop the proxy variables: no proxy is reachable from the namespace, but nodes and clients would try to use
        // it.
        ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !PROXY.test(name))),
        [HOST_NETWORK]: networkOf("self"),
        [SCRATCH]: scratch,
        [STARTED]: `${Math.round(performance.timeOrigin)}`,
      },
      stdio: ["ignore", "inherit", "inherit", "ipc"],
      // Detach, so that Ctrl-C reaches only this process, and the command can still save its results.
      detached: true,
    });
    signal.addEventListener("abort", () => child.connected && child.disconnect());
    const [code, name] = (await once(child, "exit")) as [number | null, NodeJS.Signals];
    return code ?? 128 + os.constants.signals[name];
  } finally {
    removeScratch(scratch);
  }
}

function permittedFlags(): readonly string[] {
  const choices = [...(process.geteuid?.() === 0 ? [NAMESPACES] : []), [...AS_USER, ...NAMESPACES]];
  let refusal = "";
  for (const flags of choices) {
    // Probe with a privileged operation, because some systems allow a user namespace but deny the capabilities in it.
    const probe = [...flags, findProgram("ip"), "link", "set", "lo", "up"];
    const { status, stderr, error } = spawnSync(findProgram("unshare"), probe, { encoding: "utf8" });
    if (status === 0) return flags;
    refusal = error?.message ?? stderr.trim().split("\n")[0]!;
  }
  throw new CannotRun(
    `no permission to create network namespaces (${refusal}). Run as root, in a privileged container, or where unprivileged user namespaces are allowed. On Ubuntu, allow them with: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0`,
  );
}

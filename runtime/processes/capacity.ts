/**
 * Computes how many workers fit on this machine. It reads the cgroup limits itself, because Node 20 counts all cores
 * even in a container with a quota.
 */
import * as fs from "node:fs";
import * as os from "node:os";
import { MIB } from "../files/text-file.ts";

export const RESIDENT_MB_MAX = 900;
/** Memory reserved for the parent process that starts the workers. */
const PARENT_MB = 200;

/**
 * Returns the default number of workers: one per core, limited by the machine's memory and by cgroup limits (v1 or v2).
 */
export function defaultWorkers(
  cores: number = os.availableParallelism(),
  read: typeof textOf = textOf,
  memoryBytes: number = os.totalmem(),
): number {
  const limits = [cores, workersMbMax(read, memoryBytes) / RESIDENT_MB_MAX];
  for (const file of controlGroups(read)) {
    const [quota, period = file("cpu.cfs_period_us")] = (file("cpu.max") || file("cpu.cfs_quota_us")).split(" ");
    if (Number(quota) > 0 && Number(period) > 0) limits.push(Number(quota) / Number(period));
  }
  return Math.max(1, Math.floor(Math.min(...limits)));
}

/** Returns the memory in MiB that all workers together may use, given the machine's memory and its cgroup limits. */
export function workersMbMax(read: typeof textOf = textOf, memoryBytes: number = os.totalmem()): number {
  const ofGroups = controlGroups(read).flatMap((file) =>
    ["max", "high", "limit_in_bytes"].map((name) => Number(file(`memory.${name}`))),
  );
  return Math.min(...[memoryBytes, ...ofGroups].filter((bytes) => bytes > 0)) / MIB - PARENT_MB;
}

/** Returns how many processes Linux's OOM killer has killed since boot. Zero on other systems. */
export function kernelMemoryKills(): number {
  return Number(/^oom_kill (\d+)$/m.exec(textOf("/proc/vmstat"))?.[1] ?? 0);
}

/**
 * Returns a file reader for each cgroup of this process, and for each of their ancestors. If a group has no limit, the
 * limit's file is absent or contains "max" or -1.
 */
function controlGroups(read: typeof textOf): ((name: string) => string)[] {
  return [...read("/proc/self/cgroup").matchAll(/^\d+:([^:]*):(.*)$/gm)].flatMap(([, controllers, group]) =>
    // Try every prefix of the path: a container may see its own cgroup at the root of the mount, while the path is the
    // host's.
    group!.split("/").map((_, i, names) => {
      const folder = `/sys/fs/cgroup/${controllers}${names.slice(0, i + 1).join("/")}`;
      return (name: string): string => read(`${folder}/${name}`);
    }),
  );
}

function textOf(file: string): string {
  try {
    return fs.readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

/** The processor time that this process has used, with all its threads. */
export function processorMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

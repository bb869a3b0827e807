/** How many workers fit on this machine. Node 20 counts the host's cores even in a container with a quota. */
import * as fs from "node:fs";
import * as os from "node:os";
import { MIB } from "../files/text-file.ts";

export const RESIDENT_MB_MAX = 900;
/** Left for the process that starts the workers. */
const PARENT_MB = 200;

/** One for each core, within the machine's memory and the limits of its control groups (version 1 or 2). */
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

/** The memory that all workers together may have, within that of the machine and of its control groups. */
export function workersMbMax(read: typeof textOf = textOf, memoryBytes: number = os.totalmem()): number {
  const ofGroups = controlGroups(read).flatMap((file) =>
    ["max", "high", "limit_in_bytes"].map((name) => Number(file(`memory.${name}`))),
  );
  return Math.min(...[memoryBytes, ...ofGroups].filter((bytes) => bytes > 0)) / MIB - PARENT_MB;
}

/** How many processes Linux has killed for lack of memory since it booted; 0 elsewhere. */
export function kernelMemoryKills(): number {
  return Number(/^oom_kill (\d+)$/m.exec(textOf("/proc/vmstat"))?.[1] ?? 0);
}

/** Each reads the files of one group or of an ancestor. Without a limit, a file is absent or contains "max" or -1. */
function controlGroups(read: typeof textOf): ((name: string) => string)[] {
  return [...read("/proc/self/cgroup").matchAll(/^\d+:([^:]*):(.*)$/gm)].flatMap(([, controllers, group]) =>
    // A container may see its own group at the root of the mount, although the path is the host's.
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

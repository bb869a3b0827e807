/** How many workers fit on this machine. Node 20 counts the host's cores even in a container with a quota. */
import * as fs from "node:fs";
import * as os from "node:os";
import { MIB } from "./text-file.ts";

export const RESIDENT_MB_MAX = 900;
/** Left for the process that starts the workers. */
const PARENT_MB = 200;

/** One for each core, within the machine's memory and the limits of its control groups (version 1 or 2). */
export function defaultWorkers(
  cores: number = os.availableParallelism(),
  read: typeof textOf = textOf,
  memoryBytes: number = os.totalmem(),
): number {
  const fitting = (bytes: number): number => (bytes > 0 ? (bytes / MIB - PARENT_MB) / RESIDENT_MB_MAX : cores);
  const limits = [cores, fitting(memoryBytes)];
  for (const [, controllers, group] of read("/proc/self/cgroup").matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    // A container may see its own group at the root of the mount, although the path is the host's.
    for (const names = group!.split("/"); names.length > 0; names.pop()) {
      const file = (name: string): string => read(`/sys/fs/cgroup/${controllers}${names.join("/")}/${name}`);
      const [quota, period = file("cpu.cfs_period_us")] = (file("cpu.max") || file("cpu.cfs_quota_us")).split(" ");
      // Without a limit, a file is absent or contains "max" or -1.
      if (Number(quota) > 0 && Number(period) > 0) limits.push(Number(quota) / Number(period));
      for (const name of ["max", "high", "limit_in_bytes"]) limits.push(fitting(Number(file(`memory.${name}`))));
    }
  }
  return Math.max(1, Math.floor(Math.min(...limits)));
}

function textOf(file: string): string {
  try {
    return fs.readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

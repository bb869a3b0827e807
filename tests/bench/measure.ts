/** Shared by the benchmarks: wall time of one piece of work, the median of several, and how figures are printed. */
import * as fs from "node:fs";
import * as os from "node:os";
import { setImmediate, setTimeout as sleep } from "node:timers/promises";

export function machineName(): string {
  return `${os.cpus()[0]?.model ?? "unknown processor"}, ${os.cpus().length} cores, Node ${process.versions.node}`;
}

/**
 * Seconds of processor time of this process, all its threads together: what a shared machine cannot blur as it does
 * wall time.
 */
export async function secondsOf(work: () => void | Promise<void>): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1e6;
}

/** Linux reports processor time in hundredths of a second. */
const TICK_MS = 10;

/** Processor time of a process and all its descendants, also those that have ended. It needs Linux. */
export function treeMs(pid: number): number {
  const stat = fs.readFileSync(`/proc/${pid}/stat`, "utf8");
  const ticks = stat.slice(stat.lastIndexOf(")")).split(" ").slice(12, 16).map(Number);
  const children = fs.readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").match(/\d+/g) ?? [];
  return children.reduce((ms, child) => ms + childMs(Number(child)), ticks.reduce((sum, each) => sum + each) * TICK_MS);
}

/** A child that has just ended is part of its parent's time at the next reading. */
function childMs(pid: number): number {
  try {
    return treeMs(pid);
  } catch {
    return 0;
  }
}

export function median(values: readonly number[]): number {
  const sorted = [...values].sort((x, y) => x - y);
  return sorted[Math.floor(sorted.length / 2)] ?? Number.NaN;
}

/** Runs `work` once to warm up, then `times` times; the median of what it returns. */
export async function medianOf(times: number, work: () => number | Promise<number>): Promise<number> {
  await work();
  const values: number[] = [];
  for (let i = 0; i < times; i++) values.push(await work());
  return median(values);
}

/** 12345678 as "12.35 M". */
export function short(value: number): string {
  if (value >= 1e9) return `${(value / 1e9).toFixed(2)} G`;
  if (value >= 1e6) return `${(value / 1e6).toFixed(2)} M`;
  if (value >= 1e3) return `${(value / 1e3).toFixed(2)} k`;
  return value.toFixed(value < 10 ? 2 : 1);
}

export function row(name: string, value: string, note = ""): void {
  process.stdout.write(`  ${name.padEnd(52)} ${value.padStart(14)}  ${note}\n`);
}

export type Headline = readonly [name: string, value: string, note: string];

/** Since `main.ts` last took them. */
export const headlines: Headline[] = [];

/** A row that `--write` also puts into the table of its part. */
export function headline(name: string, value: string, note = ""): void {
  row(name, value, note);
  headlines.push([name, value, note]);
}

export async function keptMb(): Promise<number> {
  // Native objects go in one collection, and what they held in the next.
  for (let i = 0; i < 3; i++) await setImmediate().then(() => globalThis.gc!());
  const { heapUsed, external } = process.memoryUsage();
  return (heapUsed + external) / 1e6;
}

/**
 * Lets servers take turns at `work`, for a warm-up and three rounds. Returns each one's median processor time in
 * microseconds, divided by the units of work that `work` returns.
 */
export async function inTurns<S extends { readonly pid: number }>(
  servers: readonly S[],
  work: (server: S) => Promise<number>,
): Promise<number[]> {
  const costs: number[][] = servers.map(() => []);
  for (let round = 0; round < 4; round++)
    for (const [at, server] of servers.entries()) {
      const beforeMs = treeMs(server.pid);
      const units = await work(server);
      // A child that served the work is still ending, and its time moves to the parent.
      await sleep(50);
      costs[at]!.push((1_000 * (treeMs(server.pid) - beforeMs)) / units);
    }
  return costs.map((each) => median(each.slice(1)));
}

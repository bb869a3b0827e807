/**
 * The processor time of a put and the peak memory of a server, while a new store of `seedbed/kv` grows to 10 MB and then
 * to 100 MB, next to etcd. The values are text that is not ASCII. Each size of value gets new servers, so the figures
 * include their warm-up and their snapshots. The rest of the method is that of puts.ts.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { ETCD, Servers } from "../../etcd/servers.ts";
import { headline } from "../measure.ts";
import { sideOfStore } from "./puts.ts";
import { canCompare, measure, type Side, sideOfEtcd } from "./writes.ts";

const VALUE_KILOBYTES: readonly number[] = [1, 30, 300];
const STORE_MEGABYTES: readonly number[] = [10, 100];
/** Has characters of one to four bytes, 20 bytes in all. */
const TEXT = "Zoë да 語😀 a.";

type Start = (cleanups: (() => unknown)[]) => Promise<Side>;
/** The mean processor time of all puts so far, and the highest peak of resident memory among the servers. */
type Figures = { readonly cpuUs: number; readonly peakMb: number };

function peakMbOf(pid: number): number {
  return (Number(/^VmHWM:\s*(\d+)/m.exec(fs.readFileSync(`/proc/${pid}/status`, "utf8"))![1]) * 1_024) / 1e6;
}

/** Starts a system and fills it. Returns its figures for each of `STORE_MEGABYTES`. */
async function grow(start: Start, kilobytes: number): Promise<Figures[]> {
  const value = TEXT.repeat((1_000 * kilobytes) / Buffer.byteLength(TEXT));
  const cleanups: (() => unknown)[] = [];
  const figures: Figures[] = [];
  let [puts, totalUs] = [0, 0];
  try {
    const side = await start(cleanups);
    for (const megabytes of STORE_MEGABYTES) {
      const count = Math.ceil((1_000 * megabytes) / kilobytes) - puts;
      totalUs += count * (await measure(side, { value, count, keys: count, firstKey: puts })).cpuUs;
      puts += count;
      figures.push({ cpuUs: totalUs / puts, peakMb: Math.max(...side.pids.map(peakMbOf)) });
    }
    return figures;
  } finally {
    for (const cleanup of cleanups) await cleanup();
  }
}

function startEtcd(cleanups: (() => unknown)[]): Promise<Side> {
  const servers = new Servers(ETCD);
  cleanups.push(() => servers.remove());
  return sideOfEtcd(servers);
}

/** Reports the figures of the full store. The details also have the ratios for the small store. */
function report(what: string, ours: readonly Figures[], name: string, theirs: readonly Figures[]): void {
  const text = ({ cpuUs, peakMb }: Figures): string => `${cpuUs.toFixed(0)} us, ${peakMb.toFixed(0)} MB`;
  const [small, full] = ours.map(({ cpuUs, peakMb }, i) =>
    [cpuUs / theirs[i]!.cpuUs, peakMb / theirs[i]!.peakMb].map((ratio) => ratio.toFixed(2)).join(", "),
  );
  const details = `${text(ours[1]!)}; ${name} ${text(theirs[1]!)}; at ${STORE_MEGABYTES[0]} MB: ${small}`;
  headline(`${what}: time, memory`, full!, details);
}

/** `built` is the folder of a built package. `against` is another checkout or package, which must be built. */
export async function benchKvGrowth(built: string, against: string | undefined): Promise<void> {
  if (!canCompare(against)) return;
  const others = new Map<string, Start>([["etcd", startEtcd]]);
  if (against !== undefined) others.set("the other build", (cleanups) => sideOfStore(path.resolve(against), cleanups));
  for (const kilobytes of VALUE_KILOBYTES) {
    const ours = await grow((cleanups) => sideOfStore(built, cleanups), kilobytes);
    for (const [name, start] of others) report(`${kilobytes} kB`, ours, name, await grow(start, kilobytes));
  }
}

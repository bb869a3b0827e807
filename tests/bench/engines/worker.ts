/** Measures one engine in a process of its own: `worker <name> <directory> <keys>`. Prints the figures as JSON. */
import * as fs from "node:fs";
import * as path from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { CONTENDERS, type Contender, type Pair } from "./contenders.ts";

/** Microseconds for each operation, of the processor (all threads) and of the wall clock. */
export type Cost = { readonly cpu: number; readonly wall: number };

export type Figures = {
  readonly costs: { readonly [row: string]: Cost };
  readonly batchP99Us: number;
  readonly diskBytes: number;
  readonly residentBytesMax: number;
};

const [name, directory, count] = process.argv.slice(2) as [string, string, string];
const KEYS = Number(count);
const [KEY_BYTES, VALUE_BYTES, BATCH] = [16, 100, 100];
const OVERWRITES = Math.min(KEYS, 1_000_000);
const GETS = Math.min(KEYS, 100_000);
/** Even with a block of 8 KiB for each, they fit the cache. */
const HOT_KEYS = 2_000;

function mix(word: number): number {
  let x = Math.imul(word ^ (word >>> 16), 0x7feb352d);
  x = Math.imul(x ^ (x >>> 15), 0x846ca68b);
  return (x ^ (x >>> 16)) >>> 0;
}

/** Pseudo-random bytes, so that nothing compresses. The first word is different for each seed. */
function bytesOf(seed: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  for (let at = 0, word = seed; at < length; at += 4) {
    word = mix(word + 0x9e3779b9);
    bytes.writeUInt32BE(word, at);
  }
  return bytes;
}

const cpuUs = (): number => process.cpuUsage().user + process.cpuUsage().system;
const costs: Record<string, Cost> = {};

/** The processor time includes the background work that follows; the wall time does not. */
async function measure(row: string, operations: number, work: () => Promise<void>): Promise<void> {
  const [cpu, wall] = [cpuUs(), performance.now()];
  await work();
  const wallUs = (performance.now() - wall) * 1_000;
  for (let before = 0; cpuUs() - before > 5_000; await sleep(200)) before = cpuUs();
  costs[row] = { cpu: (cpuUs() - cpu) / operations, wall: wallUs / operations };
}

async function write(engine: Contender, operations: number, indexOf: (i: number) => number): Promise<number[]> {
  const latencies: number[] = [];
  for (let first = 0; first < operations; first += BATCH) {
    const pairs: Pair[] = [];
    for (let i = first; i < Math.min(operations, first + BATCH); i++)
      pairs.push([bytesOf(indexOf(i), KEY_BYTES), bytesOf(~indexOf(i), VALUE_BYTES)]);
    const start = performance.now();
    await engine.write(pairs);
    latencies.push((performance.now() - start) * 1_000);
  }
  return latencies.sort((a, b) => a - b);
}

async function read(engine: Contender, among: number, salt: number): Promise<void> {
  for (let i = 0; i < GETS; i++) {
    const index = mix(i + salt) % among;
    const result = engine.get(bytesOf(index, KEY_BYTES));
    const value = result instanceof Promise ? await result : result;
    if (value?.length !== VALUE_BYTES || value[0] !== mix(~index + 0x9e3779b9) >>> 24)
      throw new Error(`${name}: wrong value for key ${index}`);
  }
}

let engine = await CONTENDERS[name]!(directory);
let latencies: number[] = [];
await measure("fill", KEYS, async () => void (await write(engine, KEYS, (i) => i)));
await measure("overwrite", OVERWRITES, async () => {
  latencies = await write(engine, OVERWRITES, (i) => mix(i) % KEYS);
});
await measure("uncached get", GETS, () => read(engine, KEYS, 1e7));
await read(engine, Math.min(KEYS, HOT_KEYS), 2e7);
await measure("cached get", GETS, () => read(engine, Math.min(KEYS, HOT_KEYS), 3e7));
await measure("scan", KEYS, async () => {
  if ((await engine.scan()) !== KEYS * VALUE_BYTES) throw new Error(`${name}: the scan missed entries`);
});
await measure("reopen", 1, async () => {
  await engine.close();
  engine = await CONTENDERS[name]!(directory);
  await engine.get(bytesOf(0, KEY_BYTES));
});
await engine.close();
const files = fs
  .readdirSync(directory, { recursive: true, encoding: "utf8" })
  .map((file) => fs.statSync(path.join(directory, file)));
const figures: Figures = {
  costs,
  batchP99Us: latencies[Math.floor(latencies.length * 0.99)]!,
  diskBytes: files.reduce((sum, file) => sum + (file.isFile() ? file.size : 0), 0),
  residentBytesMax: process.resourceUsage().maxRSS * 1024,
};
console.log(JSON.stringify(figures));

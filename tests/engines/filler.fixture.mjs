// `filler <module> <directory> <options>`: checks that the store holds a whole prefix of the batches, prints their number,
// and then writes further batches until it is killed. It prints the number of each batch that was synced.
import { writeSync } from "node:fs";

const [module, directory, options] = process.argv.slice(2);
const KEYS = 5_003;
const BATCH = 8;

/** Batch n writes these keys, and stores n under "count". */
const keysOf = (n) => Array.from({ length: BATCH }, (_, i) => `key-${((n * BATCH + i) * 2_477) % KEYS}`);
const valueFor = (n) => `${n};`.repeat(1 + (n % 30));

const store = await (await import(module)).open(directory, JSON.parse(options));
const found = new Map();
for await (const [key, value] of store.iterator())
  found.set(Buffer.from(key).toString(), Buffer.from(value).toString());
const count = Number(found.get("count") ?? 0);
const expected = new Map(count === 0 ? [] : [["count", `${count}`]]);
for (let n = Math.max(1, count - KEYS); n <= count; n++) for (const key of keysOf(n)) expected.set(key, valueFor(n));
for (const key of new Set([...found.keys(), ...expected.keys()]))
  if (found.get(key) !== expected.get(key)) throw new Error(`after batch ${count}, ${key} holds ${found.get(key)}`);
writeSync(1, `recovered ${count}\n`);

for (let n = count + 1; ; n++) {
  const batch = [...keysOf(n).map((key) => ({ key, value: valueFor(n) })), { key: "count", value: `${n}` }];
  const sync = n % 16 === 0;
  await store.write(batch, { sync });
  if (sync) writeSync(1, `synced ${n}\n`);
}

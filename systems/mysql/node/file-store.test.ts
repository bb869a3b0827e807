import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { fileStore, routingFile } from "./file-store.ts";

const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-topology-"));
afterAll(() => fs.rmSync(root, { recursive: true }));

test("of several swaps of one version, exactly one succeeds", async () => {
  const directory = path.join(root, "new/store");
  expect([await fileStore(directory).read(), fs.existsSync(directory)]).toEqual([null, false]);
  for (const version of [0, 1]) {
    const results = await Promise.all([0, 1, 2].map((i) => fileStore(directory).swap(version, Uint8Array.of(10, i))));
    expect(results.filter(Boolean)).toHaveLength(1);
    const bytes = Buffer.of(10, results.indexOf(true));
    expect(await fileStore(directory).read()).toEqual({ version: version + 1, bytes });
  }
  expect(fs.readdirSync(directory)).toEqual(["topology"]);
});

test("every changed byte and every truncation is detected, and the file is kept", async () => {
  const store = fileStore(path.join(root, "damaged"));
  const file = path.join(root, "damaged/topology");
  await store.swap(0, Uint8Array.of(1, 2, 3));
  const whole = fs.readFileSync(file);
  for (let at = 0; at < whole.length; at++) {
    for (const content of [whole.subarray(0, at), whole.map((byte, i) => (i === at ? byte ^ 1 : byte))]) {
      fs.writeFileSync(file, content);
      await expect(store.read()).rejects.toMatchObject({ code: "damaged" });
    }
  }
  await expect(store.swap(0, Uint8Array.of(4))).rejects.toMatchObject({ code: "damaged" });
  fs.writeFileSync(file, "seedbed-topology 2 1\n");
  await expect(store.read()).rejects.toMatchObject({ code: "newer" });
});

test("the routing file never goes back, and replaces no other file", async () => {
  const file = path.join(root, "routing.json");
  const publish = routingFile(file, root);
  for (const version of [1, 3, 2]) await publish({ version, shards: [] });
  expect(JSON.parse(fs.readFileSync(file, "utf8")).version).toBe(3);
  fs.writeFileSync(file, '\uFEFF{ "version": 3, "shards": [] }\r\n');
  await publish({ version: 4, shards: [] });
  expect(JSON.parse(fs.readFileSync(file, "utf8")).version).toBe(4);
  fs.writeFileSync(file, "notes");
  await expect(publish({ version: 4, shards: [] })).rejects.toThrow("is not a routing configuration");
});

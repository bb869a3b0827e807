import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { seedbed } from "../cli/seedbed.ts";
import { clientOf, serversOf } from "./served.ts";

function contentsOf(directory: string): unknown {
  return fs.readdirSync(directory, { recursive: true, encoding: "utf8" }).map((name) => {
    const file = path.join(directory, name);
    return [name, fs.statSync(file).mtimeMs, fs.statSync(file).isFile() && fs.readFileSync(file, "base64")];
  });
}

test("`backup` saves a killed member for --restore-from, and refuses what it cannot trust", async () => {
  const servers = serversOf();
  const old = (await servers.found(1))[0]!;
  const { header } = await clientOf(old.url).call("kv/put", { key: "k", value: "kept" });
  const backup = (...words: string[]) => seedbed(["backup", ...words], { cwd: servers.folder });
  const refused = async (words: string[], code: number, text: string): Promise<void> =>
    expect(await backup(...words)).toEqual({ code, stdout: "", stderr: expect.stringContaining(text) });
  await refused(["n1", "--out", "saved"], 69, `is in use by process ${old.pid}`);
  await old.kill();

  const before = contentsOf(old.directory);
  const { stdout } = await backup("n1", "--out", "saved", "--json");
  expect(JSON.parse(stdout)).toMatchObject({ cluster: Number(header!.cluster_id), revision: 2, file: "saved" });
  await refused(["n1", "--out", "saved"], 64, "saved exists");
  await refused(["n1", "--out", "n1/data/saved"], 64, "inside the data directory");
  await refused(["n1", "--out", "nowhere/saved"], 69, "cannot be written");
  await refused(["missing"], 69, "does not exist");
  await refused(["."], 69, "has no seedbed.json");
  expect(contentsOf(old.directory)).toEqual(before);

  const raft = path.join(old.directory, "data/raft");
  fs.truncateSync(path.join(raft, fs.readdirSync(raft).find((name) => name.startsWith("wal-"))!), 600);
  await refused(["n1", "--out", "other"], 69, "damaged");
  expect(fs.readdirSync(servers.folder).sort()).toEqual(["n1", "saved"]);

  const [seed] = await servers.found(1, { "restore-from": path.join(servers.folder, "saved") });
  const read = await clientOf(seed!.url).call("kv/range", { key: "k" });
  expect(read.kvs).toMatchObject([{ value: "kept", mod_revision: 2 }]);
  expect(read.header!.cluster_id).not.toBe(header!.cluster_id);
});

test("a restore with --bump-revision begins compacted at a higher revision", async () => {
  const servers = serversOf();
  const old = (await servers.found(1))[0]!;
  for (const value of ["old", "kept"]) await clientOf(old.url).call("kv/put", { key: "k", value });
  await old.kill();
  const run = (...words: string[]) => seedbed(words, { cwd: servers.folder });
  await run("backup", "n1", "--out", "saved");
  for (const [words, text] of [
    ["--restore-from=saved --bump-revision=5", "need each other"],
    ["--restore-from=saved --mark-compacted", "need each other"],
    ["--bump-revision=5 --mark-compacted", "it needs --restore-from"],
  ])
    expect(await run("serve", "etcd", ...words.split(" "))).toMatchObject({
      code: 64,
      stderr: expect.stringContaining(text),
    });

  const bump = { "bump-revision": "5000000000", "mark-compacted": "true" };
  const [seed] = await servers.found(1, { "restore-from": path.join(servers.folder, "saved"), ...bump });
  const client = clientOf(seed!.url);
  await expect(client.call("kv/range", { key: "k", revision: 3 })).rejects.toThrow("compacted");
  expect((await client.call("kv/put", { key: "other" })).header!.revision).toBe(5_000_000_004);
  await client.call("kv/compaction", { revision: 5_000_000_004 });
  expect((await client.call("kv/range", { key: "k" })).kvs).toMatchObject([{ value: "kept", mod_revision: 3 }]);
});

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, afterEach, expect, test, vi } from "vitest";
import { main } from "../../cli/program.ts";
import { encodeTopology } from "../../systems/mysql/format.ts";
import { topologyOf } from "../../systems/mysql/layout.ts";
import { fileStore } from "../../systems/mysql/node/index.ts";

const root = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-mysql-"));
afterAll(() => fs.rmSync(root, { recursive: true }));
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});

const CONFIG = { database: "app", shardKey: "id", user: "manager", replicationUser: "replicator" };
const replicas = ["127.0.0.1:2", "127.0.0.1:3"].map((server) => ({ server, role: "standby" as const }));
const LAYOUT = {
  isSemiSync: true,
  pools: [{ name: "all", range: { min: 0, max: null }, primary: "127.0.0.1:1", replicas }],
  spares: [],
};

/** No command of this file contacts a server. */
async function project(config: object | Uint8Array = CONFIG): Promise<(line: string) => Promise<number>> {
  const folder = fs.mkdtempSync(path.join(root, "project-"));
  const file = path.join(folder, "mysql.json");
  fs.writeFileSync(file, config instanceof Uint8Array ? config : JSON.stringify(config));
  await fileStore(path.join(folder, "mysql-topology")).swap(0, encodeTopology(topologyOf(LAYOUT)));
  vi.stubEnv("SEEDBED_MYSQL_PASSWORD", "first");
  vi.stubEnv("SEEDBED_MYSQL_REPLICATION_PASSWORD", "second");
  return (line) => main(["mysql", ...line.split(" "), "--config", file]);
}

test.each([
  ["promote none", "There is no pool none."],
  ["promote all --to user:secret@b:1", 'expected a server as host:port, found "***@b:1"'],
  ["add-spare b:70000", "expected a server as host:port"],
  ["clone all --role boss", "--role: expected active, standby or backup"],
  ["clone all", "needs 1 spare"],
  ["split all low high=5", "Expected a shard as name=first id"],
  ["split all low=0 high=1e3", "the first id of high: expected an integer"],
  ["cutover all next=5 --replicas x", "--replicas: expected an integer"],
])("%s is a usage error", async (line, message) => {
  await expect((await project())(line)).rejects.toMatchObject({
    name: "UsageError",
    message: expect.stringContaining(message),
  });
});

test.each([
  [{ password: "secret" }, "passwords are read from the environment only"],
  [{ shardkey: "id" }, 'unknown field "shardkey"'],
  [{ timeout: "soon" }, "timeout"],
  [{ database: "MySQL" }, "cannot be sharded"],
  [{ store: "elsewhere" }, "holds no topology"],
  [{ routing: "mysql.json" }, "is not a routing configuration"],
  [{ routing: "missing/routing.json" }, "does not exist"],
])("a configuration with %j is refused", async (fields, message) => {
  await expect((await project({ ...CONFIG, ...fields }))("resume")).rejects.toThrow(message);
});

test("routing needs no password, and reads a configuration in UTF-16", async () => {
  const run = await project(Buffer.from(`\uFEFF${JSON.stringify(CONFIG)}\r\n`, "utf16le"));
  vi.stubEnv("SEEDBED_MYSQL_PASSWORD", undefined);
  await expect(run("resume")).rejects.toThrow("Set SEEDBED_MYSQL_PASSWORD");
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  expect(await run("routing")).toBe(0);
  expect(JSON.parse(write.mock.calls.join(""))).toMatchObject({
    version: 1,
    shards: [{ pool: "all", writer: "127.0.0.1:1" }],
  });
});

test("remove --gone plans no call to the server", async () => {
  const run = await project();
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  for (const flag of ["", " --gone"]) expect(await run(`remove all 127.0.0.1:2 --dry-run --json${flag}`)).toBe(0);
  expect(write.mock.calls.map(([text]) => JSON.parse(`${text}`).steps[0].includes("stop its replication"))).toEqual([
    true,
    false,
  ]);
});

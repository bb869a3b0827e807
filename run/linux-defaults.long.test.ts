/** A full scenario must find the bugs that only Linux's behaviour shows, without any option. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { linearizable, run, scenario } from "../index.ts";
import { guest, guestClient } from "../servers/index.ts";

const folder = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-defaults-"));
afterAll(() => fs.rmSync(folder, { recursive: true }));

function program(name: string, text: string): string {
  fs.writeFileSync(path.join(folder, name), text);
  return path.join(folder, name);
}

const SERVER = program(
  "server.cjs",
  'require("node:http").createServer((_, response) => response.end()).listen(80).keepAliveTimeout = 0;',
);

const WRITER = program(
  "writer.cjs",
  `const fs = require("node:fs/promises");
  exports.invoke = async () => {
    const first = fs.writeFile("/tmp/file", "old");
    if (process.env.IS_CORRECT) await first;
    await Promise.all([first, fs.writeFile("/tmp/file", "new")]);
    seedbed.always((await fs.readFile("/tmp/file", "utf8")) === "new", "the last write wins");
    return { type: "ok", result: null };
  };`,
);

const WATCHER = program(
  "watcher.cjs",
  `const fs = require("node:fs");
  let loaded = "";
  fs.writeFileSync("/tmp/setting", loaded);
  fs.watch("/tmp/setting", () => (loaded = fs.readFileSync("/tmp/setting", "utf8")));
  exports.invoke = async () => {
    const next = loaded + "x";
    fs.writeFileSync("/tmp/setting", next);
    await require("node:timers/promises").setTimeout(100);
    seedbed.always(loaded === next, "the setting is reloaded");
    return { type: "ok", result: null };
  };`,
);

const CALLER = program(
  "caller.cjs",
  `const http = require("node:http");
  const agent = new http.Agent({ keepAlive: true });
  exports.invoke = () =>
    new Promise((resolve) => {
      const startMs = performance.now();
      const end = (outcome) => {
        clearTimeout(timer);
        seedbed.always(performance.now() - startMs < 10_000, "every call ends within 10 s");
        resolve(outcome);
      };
      const request = http.get("http://n1/", { agent }, (response) =>
        response.resume().on("end", () => end({ type: "ok", result: null })));
      request.on("error", () => end({ type: "info", error: "no response" }));
      // The faulty client has a timeout only for connecting.
      const timer = setTimeout(() => (process.env.IS_CORRECT || request.socket.connecting) && request.destroy(), 3_000);
    });`,
);

const CORRECT = { env: { IS_CORRECT: "1" } };
const PARTITION = { kind: "partition", shape: "isolate", hosts: ["n1"], cutClients: true, atUs: 2e6, forUs: 30e6 };

/** Returns the names of the properties that are not valid. */
async function problemsOf(client, fields = {}, faults = []): Promise<string[]> {
  const tested = scenario({
    name: "defaults",
    title: "a scenario without options",
    settings: {
      nodes: { kind: "choice", of: [1], about: "one server" },
      clients: { kind: "choice", of: [1], about: "one client" },
      chaosUs: { kind: "choice", of: [40_000_000], about: "longer than the partition" },
    },
    node: () => guest(SERVER),
    client,
    operations: () => Array.from({ length: 40 }, () => ({ process: 0, afterUs: 200_000, f: "call", value: null })),
    faults: { kinds: ["partition"] },
    checks: [linearizable({ initial: () => ({}), call: () => null })],
    ...fields,
  });
  const { properties } = await run(tested, { seed: "1", plan: { format: 1, faults } });
  return properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name);
}

test("file calls overtake each other, unless the guest turns that off", async () => {
  expect(await problemsOf(guestClient(WRITER))).toEqual(["the last write wins"]);
  expect(await problemsOf(guestClient(WRITER, CORRECT))).toEqual([]);
  expect(await problemsOf(guestClient(WRITER, { reordersFileCalls: false }))).toEqual([]);
});

test("fs.watch reports changes", async () => {
  expect(await problemsOf(guestClient(WATCHER))).toEqual([]);
  expect(await problemsOf(guestClient(WATCHER), { machines: () => null })).toEqual(["the setting is reloaded"]);
});

test.each([
  ["no network", {}],
  ["a network with other options", { network: () => ({ stream: { backlogMax: 64 } }) }],
])("with %s, TCP does not end a request that has no timeout", async (_, fields) => {
  expect(await problemsOf(guestClient(CALLER), fields, [PARTITION])).toEqual(["every call ends within 10 s"]);
  expect(await problemsOf(guestClient(CALLER, CORRECT), fields, [PARTITION])).toEqual([]);
});

test("a scenario can shorten the timeout of TCP", async () => {
  const network = () => ({ stream: { userTimeoutUs: 5_000_000 } });
  expect(await problemsOf(guestClient(CALLER), { network }, [PARTITION])).toEqual([]);
});

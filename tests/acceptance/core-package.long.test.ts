/** The package seedbed-core in a project that has nothing else, and then tested by Seedbed, bundled or not. */
import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { buildSync } from "esbuild";
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test, vi } from "vitest";
import { compileExamples, examplesOfSources } from "../docs/api/examples.ts";
import { blocksOf, readPage, repository } from "../docs/pages.ts";
import { stablePort } from "../ports.ts";
import { kvInCampaigns, kvOnProcesses } from "./kv.ts";
import { Project } from "./project.ts";

const alone = Project.create();
const tested = Project.create();
afterAll(() => [alone, tested].forEach((project) => void project.remove()));
beforeAll(async () => {
  await alone.expect(`npm pack --silent "${path.resolve(inject("compiledMain"), "../../core")}"`);
  await alone.expect("npm install --offline --no-audit --no-fund ./seedbed-core-*.tgz");
});

const onCore = (code) => code.replace(/"seedbed\/(raft|kv|crdt|membership|balancer|host)"/g, '"seedbed-core/$1"');
const blockOf = (page, info) => onCore(blocksOf(readPage(page)).find((block) => block.info === info).text);

function kvExampleIn(project) {
  const names = fs.readdirSync(path.join(repository, "examples/kv"));
  const folder = project.at("kv");
  folder.write(Object.fromEntries(names.map((name) => [name, onCore(readPage(`examples/kv/${name}`))])));
  return folder;
}

/** An ordinary Node service, which keeps its keys in a Raft group of one, and a proxy in front of its own port. */
const SERVICE = `
import { createServer } from "node:http";
import { startDirectory, startProxy } from "seedbed-core/balancer";
import { openHost } from "seedbed-core/host";
import { onSinglePort, productionOptions, startMembership } from "seedbed-core/membership";
import { startReplica } from "seedbed-core/raft";
import { existsSync, writeFileSync } from "node:fs";

const port = Number(process.env.PORT ?? 8000);
const peers = { n1: { address: "127.0.0.1", portOffset: 0 } };
const { host } = await openHost({ name: "n1", directory: "data", peers, isClusterFirst: !existsSync("started") });
const replica = await startReplica(host, {
  members: ["n1"],
  port: port + 1,
  initial: () => ({}),
  apply: (state, [key, value]) => void (state[key] = value),
});
writeFileSync("started", "");
createServer(async (request, response) => {
  const [, key, value] = request.url.split("/").map(decodeURIComponent);
  try {
    if (value !== undefined) await replica.submit([key, value]);
    response.end(JSON.stringify(await replica.read((state) => state[key] ?? null)));
  } catch {
    response.writeHead(503).end();
  }
}).listen(port);
if (process.env.PROXY) {
  const name = "127.0.0.1:" + (port + 3);
  const gossip = onSinglePort(host, { port: port + 3, name, cluster: "test" });
  const membership = await startMembership(gossip, productionOptions([name]));
  const directory = startDirectory(host, { membership, own: () => [{ service: "web", host: "n1", port, weight: 1 }] });
  startProxy(host, { port: port + 2, backends: () => directory.backendsOf("web") });
}`;

const SERVICE_TEST = `
import { keyValue } from "seedbed/workloads";
export const service = keyValue({ server: "./service.mjs", participant: "./client.mjs", servers: 1 });`;

const CLIENT = `
async function ask(...words) {
  const response = await fetch("http://n1:8000/" + words.map(encodeURIComponent).join("/"), { signal: AbortSignal.timeout(3000) });
  if (!response.ok) throw new Error("unavailable");
  return response.json();
}
export const read = (key) => ask(key);
export const write = async (key, value) => void (await ask(key, value));`;

describe("a project that has only seedbed-core", () => {
  test("installs one package, from a tarball of at most 600 kB", () => {
    const tarball = fs.readdirSync(alone.folder).find((name) => name.endsWith(".tgz"));
    expect(fs.statSync(path.join(alone.folder, tarball)).size).toBeLessThanOrEqual(600_000);
    const installed = fs.readdirSync(path.join(alone.folder, "node_modules")).filter((name) => !name.startsWith("."));
    expect(installed).toEqual(["seedbed-core"]);
  });

  test("compiles the libraries' examples and the package's own declarations", () => {
    const examples = [...examplesOfSources()]
      .filter(([name]) => /^systems\/(raft|kv|crdt|membership|balancer)\//.test(name))
      .map(([name, code]) => [name, onCore(code)]);
    expect(examples.length).toBeGreaterThanOrEqual(15);
    expect(compileExamples(alone.at("types").folder, new Map(examples), true)).toBe("");
  });

  test("runs the guide's document", async () => {
    alone.write({ "todo.mjs": blockOf("docs/guide/crdts.md", "js todo.mjs") });
    expect(await alone.expect("node todo.mjs")).toContain("Shopping list 1 milk true");
  });

  test("relays a document between two records, through a server that knows neither", async () => {
    alone.write({ "relay.mjs": blockOf("docs/libraries/crdt-sync.md", "js relay.mjs") });
    expect(await alone.expect("node relay.mjs")).toBe("{ text: 'Hello' }\n");
  });

  test("runs the KV store as processes", () => kvOnProcesses(kvExampleIn(alone)));

  test("serves a replica through membership and the proxy", async () => {
    const port = await stablePort(8);
    alone.write({ "service.mjs": SERVICE });
    const env = { ...process.env, PORT: String(port), PROXY: "1" };
    const child = spawn(process.execPath, ["service.mjs"], { cwd: alone.folder, env, stdio: "inherit" });
    onTestFinished(() => void child.kill("SIGKILL"));
    const write = async () => expect(await (await fetch(`http://127.0.0.1:${port + 2}/key/x`)).json()).toBe("x");
    await vi.waitFor(write, { timeout: 60_000, interval: 50 });
  });
});

describe("with Seedbed added", () => {
  beforeAll(async () => {
    await tested.addSeedbed();
    await tested.expect(`cp -r "${alone.folder}/node_modules/seedbed-core" node_modules/`);
  });

  test("the KV store's campaign holds, and finds a planted bug", () => kvInCampaigns(kvExampleIn(tested)));

  test("a minified bundle of a Raft program holds, and a planted bug in it is found", async () => {
    const folder = tested.at("bundled");
    const page = "docs/libraries/replication.md";
    const campaign = async (source, code) => {
      folder.write({ "source.mjs": source, "counter.scenario.mjs": blockOf(page, "js counter.scenario.mjs") });
      const options = { bundle: true, minify: true, format: "esm", platform: "node", absWorkingDir: folder.folder };
      buildSync({ ...options, entryPoints: ["source.mjs"], outfile: "counter.mjs" });
      return folder.expect("seedbed campaign counter.scenario.mjs --seeds 10 --base a -j 1 --bail --no-shrink", code);
    };
    const source = blockOf(page, "js counter.mjs");
    await campaign(source, 0);
    const outside = source.replace("  const replica", "  let total = 0;\n  const replica");
    expect(await campaign(outside.replaceAll("state.total", "total"), 1)).toContain("linearizable");
  });

  test("an unmodified service on the production host holds, and a planted bug in it is found", async () => {
    const folder = tested.at("guest");
    folder.write({ "service.mjs": SERVICE, "client.mjs": CLIENT, "service.scenario.mjs": SERVICE_TEST });
    const campaign = "seedbed campaign service.scenario.mjs --seeds 8 --base a -j 1 --bail --no-shrink";
    await folder.expect(campaign);
    folder.write({ "service.mjs": SERVICE.replace("state[key] = value", "state[key] ??= value") });
    expect(await folder.expect(campaign, 1)).toContain("linearizable");
  });

  test("each copy recognizes the other's errors, types and documents", async () => {
    tested.write({
      "copies.mjs": `
import assert from "node:assert/strict";
const load = async (name) =>
  Object.assign({}, ...(await Promise.all(["host", "raft", "crdt"].map((entry) => import(name + "/" + entry)))));
const copies = [await load("seedbed"), await load("seedbed-core")];
for (const [a, b] of [copies, copies.toReversed()]) {
  const names = Object.keys(a).filter((name) => name.endsWith("Error"));
  for (const name of names) {
    const error = Object.create(a[name].prototype);
    assert.deepEqual(names.filter((other) => error instanceof b[other]), [name]);
    assert(!(error instanceof class extends b[name] {}));
  }
  const record = a.crdtRecord({
    title: b.fugueText,
    cards: b.movableList(a.crdtRecord({ text: a.fugueText, tags: b.orSet(a.textCodec) })),
  });
  const document = new a.CrdtDocument(record);
  const history = new b.UndoHistory(document);
  const store = new b.SnapshotStore(document);
  document.fields.title.push("a");
  const before = document.read();
  document.update(({ title, cards }) => {
    title.push("b");
    cards.get(cards.push()).tags.add("x");
  });
  const other = b.CrdtDocument.load(record, document.save());
  other.observe(() => {});
  other.update(({ cards }) => (cards.erase(cards.push()), cards.get(cards.push()).text.push("y")));
  const third = new a.CrdtDocument(record);
  third.receive(other.changesSince(third.version()));
  assert.deepEqual(third.read(), other.read());
  assert.throws(() => document.update(({ title, cards }) => (title.push("c"), cards.push(), assert.fail())));
  assert.equal(store.snapshot().title, "ab");
  assert.deepEqual(b.CrdtDocument.load(record, document.save()).read(), document.read());
  history.undo();
  assert.deepEqual(document.read().cards, before.cards);
  console.log(names.length, "classes");
}`,
    });
    expect(await tested.expect("node copies.mjs")).toMatch(/^([7-9] classes\n){2}$/);
  });
});

/** Unmodified clients of RabbitMQ, against the emulator of the installed package. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { sweep } from "../sweep.ts";
import { FEATURES } from "./features.ts";
import { lazyProject, type Project } from "./project.ts";
import { rabbitmqFolder } from "./rabbitmq.ts";

const installed = lazyProject("rabbitmq");
const CAMPAIGN = "seedbed campaign jobs.scenario.mjs --base a --workers 1";

async function folderOf(name: string): Promise<Project> {
  const folder = rabbitmqFolder(await installed(), name.replaceAll(" ", "-"));
  fs.cpSync(path.join(import.meta.dirname, "../rabbitmq/programs"), folder.folder, { recursive: true });
  return folder;
}

function edit(folder: Project, file: string, old: string, replacement: string): void {
  expect(folder.read(file)).toContain(old);
  folder.write({ [file]: folder.read(file).replace(old, replacement) });
}

test("the example of rabbitmq.md holds", async () => FEATURES.rabbitmq(await installed()));

test("only strict servers refuse an option", async () => FEATURES.strictServers(await installed()));

test("the patterns of the tutorials work with both clients", async () => {
  const folder = await folderOf("patterns");
  expect(await folder.expect("seedbed campaign patterns.scenario.mjs --seeds 2 --base a --workers 1")).toContain(
    "held: 4 runs",
  );
});

test.each(["worker.js", "client-worker.cjs"])("the correct %s holds", async (file) => {
  const folder = await folderOf(`correct ${file}`);
  edit(folder, "jobs.scenario.mjs", "worker.js", file);
  await folder.expect(`${CAMPAIGN} --seeds ${sweep(25, 300)}`);
});

const HANDLE = "await handle(message.content.toString());";
const ACK = "if (own === channel) own.ack(message);";

test.each([
  ["an early acknowledgement", `${HANDLE}\n    ${ACK}`, `${ACK}\n${HANDLE}`, /ack tag \d+ from jobs: j\d+/],
  ["a stale delivery tag", ACK, "channel?.ack(message);", /unknown delivery tag/],
  [
    "a consumer that is not renewed",
    "if (handle !== null) consume(own);",
    "if (handle !== null) globalThis.once ??= [consume(own)];",
    /jobs-finish/,
  ],
])("%s is found and explained", async (name, old, replacement, explanation) => {
  const folder = await folderOf(name);
  edit(folder, "worker.js", old, replacement);
  await folder.expect(`${CAMPAIGN} --seeds 300 --bail --shrink-attempts 30`, 1);
  expect((await folder.run("seedbed explain 1 --workers 1")).output).toMatch(explanation);
});

test("the summary names a feature that the broker has refused", async () => {
  const folder = await folderOf("refused");
  edit(folder, "worker.js", "{ durable: true }", '{ durable: true, arguments: { "x-queue-type": "stream" } }');
  const { code, output } = await folder.run(`${CAMPAIGN} --seeds 2 --no-shrink`);
  expect([code, output]).toEqual([2, expect.stringContaining("the x-queue-type 'stream'")]);
});

test("try finds the broker by its URL", async () => {
  const folder = await folderOf("try");
  folder.write({ ".env": "AMQP_URL=amqp://guest:guest@broker.internal:5999\n" });
  const { output } = await folder.run("seedbed try orders.cjs --seeds 4 --base a --workers 1");
  expect(folder.read("orders.scenario.mjs"), output).toContain('server: "rabbitmq"');
  expect(output).toContain("its data (rabbitmq) is neither compared nor restored");
});

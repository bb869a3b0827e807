/** Starts each server on the directory that a release left (fixtures/README.md), and reads all data back. */
import { once } from "node:events";
import * as fs from "node:fs";
import * as net from "node:net";
import * as path from "node:path";
import { afterAll, beforeAll, expect, inject, type TestContext, test } from "vitest";
import "../cli/compiled.ts";
import { seedbed, temporaryFolder } from "../cli/seedbed.ts";
import { until } from "../etcd/servers.ts";
import { ETCD_FLAGS, FIRST_PORT, SERVER_SAMPLES, serve } from "./server-samples.ts";

const SAMPLES = path.join(import.meta.dirname, "fixtures/27e29984");
const EXPECTED = JSON.parse(fs.readFileSync(path.join(SAMPLES, "expected.json"), "utf8"));
const cwd = temporaryFolder();
/** The ports are fixed, so another run of this file on the same machine waits for this one. */
const turn = net.createServer();

beforeAll(async () => {
  fs.cpSync(SAMPLES, cwd, { recursive: true });
  fs.cpSync(path.join(SAMPLES, "etcd"), path.join(cwd, "stopped"), { recursive: true });
  await until("the ports are free", () => once(turn.listen(FIRST_PORT, "127.0.0.1"), "listening"));
});
afterAll(() => {
  turn.close();
  fs.rmSync(cwd, { recursive: true, force: true, maxRetries: 5 });
});

async function readWith({ onTestFinished }: TestContext, name: string, words: readonly string[]): Promise<unknown> {
  const server = await serve(inject("compiledMain")!, cwd, words);
  onTestFinished(async () => void (await server.stop("SIGTERM")));
  return await SERVER_SAMPLES[name].read().catch((cause) => Promise.reject(new Error(server.log(), { cause })));
}

test.concurrent.for(Object.keys(SERVER_SAMPLES))("serve %s has all data of 27e29984", async (name, context) => {
  const words = [...SERVER_SAMPLES[name].words, `--data-dir=${name}`];
  context.expect(await readWith(context, name, words)).toEqual(EXPECTED[name]);
});

test.for(["etcd.snapshot", "etcd.backup"])("a cluster is restored from %s of 27e29984", async (file, context) => {
  const words = ["etcd", ...ETCD_FLAGS, `--data-dir=from-${file}`, `--restore-from=${file}`];
  expect(await readWith(context, "etcd", words)).toEqual(EXPECTED.etcd);
});

test("the backup of a member of 27e29984 is restored", async (context) => {
  expect(await seedbed(["backup", "stopped", "--out", "new.backup"], { cwd })).toMatchObject({ code: 0 });
  const words = ["etcd", ...ETCD_FLAGS, "--data-dir=from-new", "--restore-from=new.backup"];
  expect(await readWith(context, "etcd", words)).toEqual(EXPECTED.etcd);
});

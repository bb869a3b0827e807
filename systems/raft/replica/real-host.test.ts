/** A replica whose process outlives its production host. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { openHost } from "../../../runtime/real/index.ts";
import { stablePort } from "../../../tests/ports.ts";
import { startReplica } from "../index.ts";
import { COUNTER } from "./hosts.fixture.ts";

async function open() {
  const directory = mkdtempSync(join(tmpdir(), "seedbed-replica-"));
  const opened = await openHost({ directory });
  onTestFinished(() => opened.close().then(() => rmSync(directory, { recursive: true })));
  const raft = { electionTimeoutUsMin: 30_000, electionTimeoutUsMax: 60_000, heartbeatUs: 10_000 };
  const options = { ...COUNTER, port: await stablePort(), members: ["local"], canChange: true, raft };
  const replica = await startReplica(opened.host, options);
  await replica.submit(1);
  return { ...opened, options, replica };
}

function outcomesOf(calls: readonly Promise<unknown>[]): Promise<string[]> {
  return Promise.all(calls.map((call) => call.then(() => "resolved").catch(({ code }) => code)));
}

test("after the host has ended, every call settles, and the listeners learn that the replica is stopped", async () => {
  const { host, ended, options, replica } = await open();
  const roles: string[] = [];
  replica.subscribe(({ role }) => roles.push(role));
  const callAll = () => [replica.submit(1), replica.read(() => 1), replica.addMember("other")];
  const pending = callAll();
  const raced = Promise.race([pending[0], ended]);
  host.exit("on purpose");
  expect(replica.status()).toMatchObject({ role: "stopped", leader: null, problem: expect.stringContaining("ended") });
  expect(await raced).toMatchObject({ reason: "on purpose" });
  expect(roles).toEqual(["leader", "stopped"]);
  expect(await outcomesOf(pending)).toEqual(["indeterminate", "unavailable", "indeterminate"]);
  const late = [...callAll(), replica.removeMember("a"), replica.replaceMember("a"), startReplica(host, options)];
  expect(new Set(await outcomesOf(late))).toEqual(new Set(["unavailable"]));
  expect(() => replica.readLocal((state) => state)).toThrow("ended");
  expect(await new Promise((resolve) => replica.subscribe(resolve))).toMatchObject({ role: "stopped" });
  expect(await replica.stop()).toBeUndefined();
});

test("a command that was applied just before the host ended still reaches onApplied", async () => {
  const { host, ended, options, replica } = await open();
  await replica.stop();
  const apply = (_: unknown, amount: number) => void (amount === 7 && host.exit("on purpose"));
  const next = await startReplica(host, { ...options, apply });
  const commands: number[] = [];
  next.onApplied(({ command }) => commands.push(command));
  void next.submit(7);
  await ended;
  expect(commands.at(-1)).toBe(7);
});

test("a stop that is in progress resolves when the host ends, and an ignored call crashes nothing", async () => {
  const { close, replica } = await open();
  void replica.submit(1);
  const stopped = replica.stop();
  await close();
  expect(await stopped).toBeUndefined();
});

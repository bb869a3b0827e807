/**
 * The CRDT replicas and membership on a production host that has the highest incarnation, and then ends. A valid update
 * never rejects, so programs need not catch its errors.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import { openHost } from "../../runtime/real/index.ts";
import { stablePort } from "../../tests/ports.ts";
import { KeyedReplica, OpReplica, orSet, Replica, textCodec } from "../crdt/index.ts";
import { membershipOptions, onSinglePort, startMembership } from "../membership/index.ts";

async function open() {
  const directory = mkdtempSync(join(tmpdir(), "seedbed-end-"));
  const opened = await openHost({ directory, incarnation: Number.MAX_SAFE_INTEGER });
  onTestFinished(() => opened.close().then(() => rmSync(directory, { recursive: true })));
  return { ...opened, directory };
}

test.each(Object.entries({ Replica, OpReplica, KeyedReplica }))("the updates of %s stay pending", async (_, kind) => {
  const { host, close } = await open();
  const type = orSet(textCodec);
  const options = { type, peers: ["absent"], port: await stablePort() };
  const replica = await kind.start(host, options);
  const key = kind === KeyedReplica ? ["key"] : [];
  const add = (copies: number) => replica.update(...key, (state, actor) => type.add(state.seen, actor, "a"), copies);
  expect(await add(0)).toMatchObject({ sequence: 1 });
  const pending = add(1);
  await close();
  expect(await Promise.race([pending, add(0), sleep(30, "pending")])).toBe("pending");
});

test("`leave` settles, an update of membership does not, and the directory cannot count another boot", async () => {
  const { host: real, close, directory } = await open();
  const port = await stablePort();
  const host = onSinglePort(real, { port, name: `127.0.0.1:${port}`, cluster: "test" });
  const options = membershipOptions({ contacts: ["absent"] });
  const { kv, leave } = await startMembership(host, options);
  const update = () => kv.requestOp("key", null, [{ kind: "assign", field: "field", value: "value" }]);
  expect(await update()).toMatchObject({ kind: "ok" });
  const pending = update();
  const left = leave(60_000_000);
  await close();
  expect(await Promise.race([pending, sleep(30, "pending")])).toBe("pending");
  expect([await left, await leave()]).toEqual([false, false]);
  await expect(openHost({ directory })).rejects.toThrow("has the highest incarnation");
});

test("a loop that retries after the end of the host stops keeping the process alive", async () => {
  const { host, close } = await open();
  await close();
  const start = setTimeout;
  const spy = vi.spyOn(globalThis, "setTimeout").mockImplementation((callback) => start(callback, 0));
  onTestFinished(() => spy.mockRestore());
  const holds = [];
  for (let round = 0; round < 101; round++) {
    const calls = [0, 1].map(() => new Promise((resolve) => host.lifetime.afterEnd(resolve)));
    holds.push(spy.mock.results.at(-1).value.hasRef());
    await Promise.all(calls);
  }
  expect(holds.indexOf(false)).toBe(100);
});

/** The CRDT replicas and membership on a production host that has the highest incarnation, and then ends. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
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

test.each(Object.entries({ Replica, OpReplica, KeyedReplica }))("the updates of %s reject", async (_, kind) => {
  const { host, close } = await open();
  const type = orSet(textCodec);
  const options = { type, peers: ["absent"], port: await stablePort() };
  const replica = await kind.start(host, options);
  const key = kind === KeyedReplica ? ["key"] : [];
  const add = (copies: number) => replica.update(...key, (state, actor) => type.add(state.seen, actor, "a"), copies);
  expect(await add(0)).toMatchObject({ sequence: 1 });
  const pending = add(1);
  await close();
  await expect(pending).rejects.toThrow("may or may not have taken effect");
  await expect(add(0)).rejects.toThrow("has had no effect");
  await expect(kind.start(host, options)).rejects.toThrow("The host has ended.");
});

test("the calls of membership settle, and the directory cannot count another boot", async () => {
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
  await expect(pending).rejects.toThrow("may or may not have taken effect");
  await expect(update()).rejects.toThrow("has had no effect");
  expect([await left, await leave()]).toEqual([false, false]);
  await expect(startMembership(host, options)).rejects.toThrow("The host has ended.");
  await expect(openHost({ directory })).rejects.toThrow("has the highest incarnation");
});

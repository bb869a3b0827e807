import { expect, test } from "vitest";
import { createKvAdmin, createKvClient, kvServer } from "../index.ts";
import { OK, SECOND, STORE, withStore } from "./store.fixture.ts";

const put = (value: string) => ({ f: "put", key: "k", value }) as const;
const GET = { f: "get", key: "k" } as const;

test.each([
  [{ members: [] }, "options.members: expected from 1 to 64 names"],
  [{ members: "n1" }, "options.members: expected an array"],
  [{ members: ["n1", "n1"] }, "options.members[1]: expected a name that is listed only once"],
  [{ raftPort: undefined }, "options.raftPort: expected an integer from 1 to 65535"],
  [{ clientPort: 7000 }, "options.clientPort: expected another port"],
  [{ founders: 4 }, "options.founders: expected an integer from 1 to 3"],
  [{ founders: 3, raft: { hasRepair: true } }, "options.raft.hasRepair"],
  [{ folder: "kv" }, "options.folder"],
  [{ timeoutUs: 0.5 }, "options.timeoutUs"],
  [{ raft: { transport: "datagrams" } }, "options.raft.transport"],
  [{ raft: { heartbeatUs: 9 * SECOND } }, "heartbeatUs"],
])("the options %j are refused", (overrides, message) => {
  expect(() => kvServer({ ...STORE, ...overrides })).toThrow(message);
});

test("a client waits for the first election, stores a large value, and refuses bad operations", () =>
  withStore(STORE, async (run) => {
    const large = "\ud800".padEnd(1_000_000, "x");
    const bad = [null, { f: "inc", key: "k" }, put(5), { f: "cas", key: "k", value: ["a"] }, put(large + large)];
    const outcomes = await run(async (host) => {
      const client = createKvClient(host, STORE);
      const outcomes = [await client.invoke(put(large))];
      for (const operation of bad) outcomes.push(await client.invoke(operation).catch((error) => error.name));
      return [...outcomes, (await client.invoke(GET)).value === large];
    });
    expect(outcomes).toEqual([OK, ...bad.map(() => "RangeError"), true]);
  }));

test("an idle client keeps its session while others write", () =>
  withStore(STORE, async (run) => {
    const outcome = await run(async (host) => {
      const idle = createKvClient(host, STORE);
      const busy = createKvClient(host, STORE);
      await idle.invoke(put("first"));
      for (let i = 0; i < 650; i++) {
        await busy.invoke(put("other"));
        await host.timers.sleep(100_000);
      }
      return await idle.invoke(put("last"));
    });
    expect(outcome).toEqual(OK);
  }));

test("a second call is refused, a changed operation is sent as it was, and close ends a call", () =>
  withStore(STORE, async (run) => {
    const outcomes = await run(async (host) => {
      const client = createKvClient(host, STORE);
      const operation = { ...put("given") };
      const first = client.invoke(operation);
      operation.value = "changed";
      const second = await client.invoke(GET).catch((error) => error.name);
      const outcomes = [await first, second, await client.invoke(GET)];
      const interrupted = client.invoke(put("late"));
      client.close();
      client.close();
      return [...outcomes, await interrupted, await client.invoke(put("never"))];
    });
    const error = "the client is closed";
    const closed = ["info", "fail"].map((type) => ({ type, error }));
    expect(outcomes).toEqual([OK, "RangeError", { type: "ok", value: "given" }, ...closed]);
  }));

test("an operator replaces a lost disk as the manual describes", () => {
  const store = { ...STORE, founders: 3 };
  return withStore(store, async (run, control) => {
    await run((host) => createKvClient(host, store).invoke(put("kept")));
    control.kill("n3");
    control.wipe("n3");
    control.boot("n3");
    const voters = await run(async (host) => {
      await host.timers.sleep(3 * SECOND);
      const admin = createKvAdmin(host, store);
      const views = await Promise.all(store.members.map((name) => admin.group(name)));
      const leader = store.members[views.findIndex((view) => view.isLeader)];
      const { member } = views[2];
      for (const change of [{ add: [member] }, { promote: [member], remove: [3] }])
        while ((await admin.change(leader, change)) !== null) await host.timers.sleep(SECOND);
      await host.timers.sleep(SECOND);
      return (await admin.group("n3")).configuration.voters;
    });
    expect(voters).toEqual([1, 2, 6]);
    control.kill("n1");
    expect(await run((host) => createKvClient(host, store).invoke(GET))).toEqual({ type: "ok", value: "kept" });
    const refusals = await run(async (host) => {
      const admin = createKvAdmin(host, store);
      const calls = [
        admin.group("n9"),
        admin.change("n2", { add: ["n3"] }),
        admin.change("n2", { delete: [1] }),
        createKvAdmin(host, STORE).change("n2", { remove: [1] }),
      ];
      return await Promise.all(calls.map((call) => call.catch((error) => error.name)));
    });
    expect(refusals).toEqual(Array(4).fill("RangeError"));
  });
});

test("an incarnation that is too large for a member id matters only if the disk needs a new id", () =>
  withStore({ ...STORE, founders: 3 }, async (run) => {
    const start = (name: string, isClusterFirst: boolean) =>
      run(async (host) => {
        const boot = { ...host.boot, incarnation: 1_800_000_000, isClusterFirst };
        return await kvServer({ ...STORE, members: [name], founders: 1 })({ ...host, boot });
      });
    expect(await start("c1", true)).toBe(undefined);
    expect(await start("c2", false)).toContain("gives an id above 65535");
  }));

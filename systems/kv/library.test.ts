import { expect, test } from "vitest";
import { createKvClient, kvServer } from "./index.ts";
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
  [{ raft: { transport: "pigeons" } }, "options.raft.transport"],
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

test("a changed operation is sent as it was, and close ends a call", () =>
  withStore(STORE, async (run) => {
    const outcomes = await run(async (host) => {
      const client = createKvClient(host, STORE);
      const operation = { ...put("given") };
      const first = client.invoke(operation);
      operation.value = "changed";
      const outcomes = [await first, await client.invoke(GET)];
      const interrupted = client.invoke(put("late"));
      client.close();
      client.close();
      return [...outcomes, await interrupted, await client.invoke(put("never"))];
    });
    const error = "the client is closed";
    const closed = ["info", "fail"].map((type) => ({ type, error }));
    expect(outcomes).toEqual([OK, { type: "ok", value: "given" }, ...closed]);
  }));

test("one client may have more calls open than it has connections", () =>
  withStore(STORE, async (run) => {
    const keys = Array.from({ length: 150 }, (_, i) => `k${i}`);
    const outcomes = await run(async (host) => {
      const client = createKvClient(host, STORE);
      const swaps = await Promise.all(keys.map((key) => client.invoke({ f: "cas", key, value: [null, key] })));
      const reads = await Promise.all(keys.map((key) => client.invoke({ f: "get", key })));
      return [swaps.map(({ result }) => result), reads.map(({ value }) => value)];
    });
    expect(outcomes).toEqual([keys.map(() => true), keys]);
  }));

test("a client reuses its connections for stale reads, and while it looks for a leader", () =>
  withStore(STORE, async (run, control) => {
    const countConnections = (calls: (client) => Promise<unknown>) =>
      run(async (host) => {
        let count = 0;
        const connect = (...given) => {
          count += 1;
          return host.net.connect(...given);
        };
        await calls(createKvClient({ ...host, net: { ...host.net, connect } }, STORE));
        return count;
      });
    await countConnections((client) => client.invoke(put("first")));
    const readOften = async (client) => {
      for (let i = 0; i < 50; i++)
        expect(await client.invoke({ ...GET, isStaleOk: true })).toMatchObject({ type: "ok" });
    };
    expect(await countConnections(readOften)).toBe(3);
    control.network.addRule({ from: STORE.members, to: STORE.members, props: { block: true }, fault: null });
    await control.run(control.nowUs + 3 * SECOND);
    // The call lasts five attempt timeouts, and makes about 200 attempts.
    expect(await countConnections((client) => client.invoke(put("second")))).toBeLessThanOrEqual(1 + 5 * 3);
  }));

test("long values that arrive together stay intact on every server, although servers reuse their receive buffers", () =>
  withStore(STORE, async (run) => {
    const values = Array.from({ length: 12 }, (_, i) => `é${i}`.repeat([300, 7_000, 30_000][i % 3]));
    const wrong = await run(async (host) => {
      const client = createKvClient(host, STORE);
      const forAll = (operationOf) => Promise.all(values.map((value, i) => client.invoke(operationOf(`k${i}`, value))));
      await forAll((key, value) => ({ f: "put", key, value }));
      await forAll((key, value) => ({ f: "cas", key, value: [value, `${value}!`] }));
      await host.timers.sleep(SECOND);
      const outcomes = await forAll((key) => ({ f: "get", key, isStaleOk: true }));
      return outcomes.flatMap(({ value }, i) => (value === `${values[i]}!` ? [] : i));
    });
    expect(wrong).toEqual([]);
  }));

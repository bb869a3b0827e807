import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { createKvAdmin, createKvClient, type KvOperation, kvServer } from "./index.ts";
import { OK, SECOND, STORE, withStore } from "./store.fixture.ts";

const CALLERS = 64;
/** The time that one link needs for one value of each caller. It is above the first timeout of an attempt. */
const QUEUE_SECONDS = 2.5;
const WARM_UP_SECONDS = 12;
const MEASURED_SECONDS = 10;

/** With one client host, its links limit the throughput. With several, the links between the servers do. */
type Load = { readonly valueBytes: number; readonly clientHosts: number; readonly calls: readonly string[] };

/** Lets each caller repeat its calls. `share` is the successful part of the load, relative to what a link carries. */
function runLoad({ valueBytes, clientHosts, calls }: Load): Promise<{ share: number; failures: number }> {
  const value = "v".repeat(valueBytes);
  const operations: Record<string, KvOperation> = {
    put: { f: "put", key: "k", value },
    get: { f: "get", key: "k" },
    "small get": { f: "get", key: "absent" },
  };
  return withNodeEngine({}, async (engine) => {
    const link = { bytesPerSecond: (CALLERS * valueBytes) / QUEUE_SECONDS };
    // The simulated TCP has no congestion control, so small buffers stand in for it where connections share a link.
    const bufferBytes = clientHosts === 1 ? 4_000 : 2_000_000;
    const stream = { sendBufferBytes: bufferBytes, receiveBufferBytes: bufferBytes };
    const network = { stream, ...(clientHosts > 1 && { link }) };
    const control = new Control({ seed: "overload", engine, network, disk: { capacityBytes: 4e9 } });
    let counts = { rounds: 0, failures: 0 };
    const program = async (host: Host): Promise<void> => {
      const client = createKvClient(host, STORE);
      await host.timers.sleep(2 * SECOND);
      await client.invoke(operations.put);
      for (let i = 0; i < CALLERS / clientHosts; i++)
        host.spawn("caller", async () => {
          for (;;)
            for (const call of calls) {
              const { type } = await client.invoke(operations[call]);
              if (type !== "ok") counts.failures++;
              else if (call === calls[0]) counts.rounds++;
            }
        });
    };
    const clients = Array.from({ length: clientHosts }, (_, i) => `c${i}`);
    for (const name of STORE.members) control.addHost({ name, program: kvServer(STORE) });
    for (const name of clients) control.addHost({ name, program });
    for (const name of [...STORE.members, ...clients]) control.boot(name, true);
    for (const name of STORE.members) {
      control.network.setLink("c0", name, link);
      control.network.setLink(name, "c0", link);
    }
    await control.run(WARM_UP_SECONDS * SECOND);
    counts = { rounds: 0, failures: 0 };
    await control.run(control.nowUs + MEASURED_SECONDS * SECOND);
    return { share: ((counts.rounds / CALLERS) * QUEUE_SECONDS) / MEASURED_SECONDS, failures: counts.failures };
  });
}

test.each<[string, Load]>([
  ["large writes from many hosts", { valueBytes: 20_000, clientHosts: 8, calls: ["put"] }],
  ["large writes from one host", { valueBytes: 100_000, clientHosts: 1, calls: ["put"] }],
  ["small writes between fast reads", { valueBytes: 5_000, clientHosts: 4, calls: ["put", "small get"] }],
  ["large reads", { valueBytes: 100_000, clientHosts: 1, calls: ["get"] }],
])("a store with the default options keeps its throughput if %s queue for seconds", async (_, load) => {
  const { share, failures } = await runLoad(load);
  expect(failures).toBeLessThan(CALLERS / 4);
  expect(share).toBeGreaterThan(0.9);
});

test("a client leaves a silent leader after one second, also at a second failover", () =>
  withStore(STORE, async (run, control) => {
    await run(async (host) => {
      const client = createKvClient(host, STORE);
      const put = () => client.invoke({ f: "put", key: "k", value: "v".repeat(20_000) });
      await put();
      for (let i = 0; i < 2; i++) {
        const { leader } = await createKvAdmin(host, STORE).status("n1");
        control.pause(leader);
        const startUs = host.clock.monotonicUs();
        expect(await put()).toEqual(OK);
        expect(host.clock.monotonicUs() - startUs).toBeLessThan(1.2 * SECOND);
        control.resume(leader);
        await host.timers.sleep(2 * SECOND);
      }
    }).then((error) => expect(error).toBeUndefined());
  }));

test("a client does not keep sending a large value to a store without a leader", () =>
  withStore(STORE, async (run, control) => {
    await run(async (host) => {
      const client = createKvClient(host, STORE);
      await client.invoke({ f: "put", key: "k", value: "" });
      const { leader } = await createKvAdmin(host, STORE).status("n1");
      for (const name of [leader, STORE.members.find((name) => name !== leader)]) control.kill(name);
      expect((await client.invoke({ f: "put", key: "k", value: "v".repeat(20_000) })).type).toBe("info");
    }).then((error) => expect(error).toBeUndefined());
    expect(control.world.properties.marks.has("kv.write-retried")).toBe(false);
  }));

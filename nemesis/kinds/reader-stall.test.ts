import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import { Random } from "../../sim/random.ts";
import { directedPlan } from "../draw/directed.ts";
import { Nemesis } from "../execute/nemesis.ts";

const NODES = ["n1", "n2"];

/** n1 writes 1 kB to n2 every 10 ms until `endUs`, and then closes the connection. */
function stream(plan, endUs, how = "end") {
  return withNodeEngine({}, async (engine) => {
    const network = { stream: { receiveBufferBytes: 4_096, sendBufferBytes: 4_096 } };
    const control = new Control({ seed: "stall", engine, network });
    const seen = { readAtUs: [], read: 0, written: 0, blocked: 0, ticks: 0, endedAtUs: null };
    const ended = () => void (seen.endedAtUs ??= control.nowUs);
    control.addHost({
      name: "n2",
      program: (host) => {
        const onData = (bytes) => {
          seen.read += bytes.length;
          seen.readAtUs.push(control.nowUs);
        };
        host.net.listen(1, () => ({ onData, onEnd: ended, onClose: ended }));
        host.timers.after(300_000, () => void seen.ticks++);
      },
    });
    control.addHost({
      name: "n1",
      program: async (host) => {
        await host.timers.sleep(1_000);
        const connection = await host.net.connect({ host: "n2", port: 1 }, () => ({ onData: () => {} }));
        while (control.nowUs < endUs) {
          if (!connection.write(new Uint8Array(1_000))) seen.blocked++;
          seen.written += 1_000;
          await host.timers.sleep(10_000);
        }
        connection[how]();
      },
    });
    for (const name of NODES) control.boot(name, true);
    const nemesis = new Nemesis(control, plan, { nodes: NODES });
    nemesis.start();
    await control.run(30_000_000);
    return { ...seen, stats: nemesis.stats()["reader-stall"] };
  });
}

const stall = (hosts, forUs = 400_000) => ({
  format: 1,
  faults: [{ kind: "reader-stall", hosts, atUs: 200_000, forUs }],
});

test.each([400_000, 20_000_000])(
  "a reader that stalls for %i us runs on, blocks its writer, and loses nothing",
  async (forUs) => {
    const seen = await stream(stall(["n2"], forUs), 1_000_000);
    expect(seen.readAtUs.filter((atUs) => atUs > 200_000 && atUs < 200_000 + forUs)).toEqual([]);
    expect(seen).toMatchObject({ read: seen.written, ticks: 1, stats: { injected: 1, effective: 1 } });
    expect(seen.blocked).toBeGreaterThan(0);
  },
);

test.each(["end", "reset"])("the %s of a connection waits for the stall, too", async (how) => {
  expect((await stream(stall(["n2"]), 220_000, how)).endedAtUs).toBe(600_000);
});

test("a stall of a host that receives nothing has no effect", async () => {
  const seen = await stream(stall(["n1"]), 1_000_000);
  expect(seen).toMatchObject({ blocked: 0, stats: { injected: 1, effective: 0 } });
});

test("the directed plan shows the effect", async () => {
  const options = { random: new Random("a", "b"), nodes: NODES, clients: [], groups: [], targets: [], atUs: 150_000 };
  expect((await stream(directedPlan("reader-stall", options), 1_000_000)).stats.effective).toBe(1);
});

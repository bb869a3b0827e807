import { expect, test } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { type RaftNode, startRaftNode } from "../../systems/raft/node.ts";
import { RAFT_DEFAULTS, type RaftOptions } from "../../systems/raft/options.ts";
import { type ByteState, inMemory, onDisk } from "./byte-machines.ts";

const NAMES = ["n1", "n2", "n3"];
const members = NAMES.map((host, i) => ({ id: i + 1, address: { host, port: 7000 } }));

/** n3 is down for two seconds, while the others apply a command every 5 ms. The load goes on until the end. */
function catchUp(durable: readonly string[], more: Partial<RaftOptions> = {}) {
  return withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "durable", engine });
    const options = { ...RAFT_DEFAULTS, snapshotThresholdEntries: 20, snapshotKeepEntries: 5, chunkBytes: 64, ...more };
    const running = new Map<string, { readonly node: RaftNode; readonly state: ByteState }>();
    for (const [i, name] of NAMES.entries()) {
      const program = async (host: Host): Promise<void> => {
        const state = { bytes: new Uint8Array(0) };
        const stateMachine = durable.includes(name) ? onDisk(host, state) : inMemory(host, state);
        const node = (await startRaftNode(host, { id: i + 1, members, options, stateMachine, directory: "/raft" }))!;
        running.set(name, { node, state });
        for (let count = 0; ; count++) {
          await host.timers.sleep(5_000);
          node.propose(new Uint8Array(8).fill(count));
        }
      };
      control.addHost({ name, isSupervised: false, program });
      control.boot(name, true);
    }
    await control.run(1_000_000);
    for (const { node } of running.values()) if (node.id === 3) node.transferLeadership(1);
    await control.run(1_500_000);
    control.powerLoss("n3");
    await control.run(3_500_000);
    control.boot("n3");
    await control.run(6_000_000);
    const [first, , last] = NAMES.map((name) => running.get(name)!);
    expect(control.world.properties.uncaught).toEqual([]);
    expect(first!.node.applied).toBeGreaterThan(800);
    expect(first!.node.applied - last!.node.applied).toBeLessThan(30);
    const length = Math.min(first!.state.bytes.length, last!.state.bytes.length);
    expect(last!.state.bytes.slice(0, length)).toEqual(first!.state.bytes.slice(0, length));
    const { marks } = control.world.properties;
    return { installs: marks.get("raft.snapshot-installed") ?? 0, hasUsedBacklog: marks.has("raft.backlog-sent") };
  });
}

test("one snapshot and the backlog bring a member up to date under load", async () => {
  expect(await catchUp(NAMES)).toEqual({ installs: 1, hasUsedBacklog: true });
});

test("an eager backlog spares a member the snapshot", async () => {
  expect(await catchUp(NAMES, { hasEagerBacklog: true })).toEqual({ installs: 0, hasUsedBacklog: true });
});

test.each([[["n1", "n2"]], [["n3"]]])("snapshots pass between both kinds of machine (on disk: %j)", async (durable) => {
  expect((await catchUp(durable)).installs).toBe(1);
});

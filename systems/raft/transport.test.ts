import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { LINK_DEFAULT } from "../../sim/net/properties.ts";
import { connectionTransport } from "./connections.ts";
import type { Message } from "./message.ts";
import { startReplica } from "./replica.ts";
import { datagramTransport } from "./transport.ts";

test.each([
  ["datagrams", datagramTransport],
  ["connections", connectionTransport],
] as const)("over %s a node hears its own group, and nobody of another one", async (_name, connect) => {
  const heard: Message[] = [];
  const addressOf = (id: number) => ({ host: `n${id}`, port: 7_000 });
  const member = (group: number) => (host) =>
    connect({
      host,
      cluster: group,
      port: 7_000,
      heartbeatUs: 50_000,
      addressOf,
      onMessage: (got) => void heard.push(got),
    });
  const { marks } = await play(cluster({ n1: member(5), n2: member(5), n3: member(6) }), async (t) => {
    for (const from of [2, 3]) {
      await t.on(`n${from}`, (transport) => transport.setPeers([1]));
      await t.sleep(200_000);
      await t.on(`n${from}`, (transport) => transport.send({ kind: "timeout-now", from, to: 1, term: 1 }));
    }
  });
  expect(heard).toEqual([{ kind: "timeout-now", from: 2, to: 1, term: 1 }]);
  expect(marks["raft.foreign-message"]).toBe(1);
});

test("a command that takes many election timeouts to arrive is committed in the same term", async () => {
  const members = ["n1", "n2", "n3"];
  const group = cluster(3, (host) =>
    startReplica(host, {
      port: 7_000,
      members,
      initial: () => ({ length: 0 }),
      apply: (state, text) => (state.length += text.length),
      timeoutUs: 30_000_000,
      raft: { transport: "connections" },
    }),
  );
  // A window of 1 KiB and a round trip of 20 ms give about 50 kB a second.
  const network = () => ({
    link: { latency: { ...LINK_DEFAULT.latency, minUs: 9_000, meanUs: 10_000 } },
    stream: { sendBufferBytes: 1_024, receiveBufferBytes: 1_024 },
  });
  const { marks } = await play({ ...group, network }, async (t) => {
    await t.on("n1", (replica) => replica.submit("first"));
    const { term, leader } = await t.on("n1", (replica) => replica.status());
    expect(await t.on(leader, (replica) => replica.submit("x".repeat(200_000)))).toBe(200_005);
    expect(await t.on("n1", (replica) => replica.status())).toMatchObject({ term, leader });
  });
  expect(marks["raft.slow-message"]).toBeGreaterThan(10);
});

test("a node closes its surplus incoming connections, once their peer has abandoned them in a power loss", () =>
  withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "replaced", engine });
    const addressOf = (id: number) => ({ host: `n${id}`, port: 7_000 });
    const init = { cluster: 5, port: 7_000, heartbeatUs: 50_000, addressOf, onMessage: () => undefined };
    const n1 = (host: Host) => connectionTransport({ ...init, host }).setPeers([2]);
    const n2 = async (host: Host) => {
      await host.timers.sleep(100_000);
      for (let i = 0; i < 3; i++) await host.net.connect(addressOf(1), () => ({ onData: () => undefined }));
    };
    for (const [name, program] of Object.entries({ n1, n2 })) {
      control.addHost({ name, program });
      control.boot(name, true);
    }
    const incoming = () => control.network.openSockets(control.host("n1")).filter((it) => it.startsWith("from n2"));
    await control.run(20_000_000);
    expect(incoming()).toHaveLength(3);
    control.powerLoss("n2");
    await control.run(40_000_000);
    expect(incoming()).toEqual([]);
  }));

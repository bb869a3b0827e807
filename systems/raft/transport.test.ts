import { expect, test } from "vitest";
import { cluster, play } from "../../run/script/play.fixture.ts";
import { connectionTransport } from "./connections.ts";
import type { Message } from "./message.ts";
import { datagramTransport } from "./transport.ts";

test.each([
  ["datagrams", datagramTransport],
  ["connections", connectionTransport],
] as const)("over %s a node hears its own group, and nobody of another one", async (_name, connect) => {
  const heard: Message[] = [];
  const addressOf = (id: number) => ({ host: `n${id}`, port: 7_000 });
  const member = (group: number) => (host) =>
    connect({ host, cluster: group, port: 7_000, addressOf, onMessage: (got) => void heard.push(got) });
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

import { expect, test } from "vitest";
import { loadListed } from "../scenarios/index.ts";
import { jsonCodec } from "../systems/kit/json-codec.ts";
import { run } from "./execute.ts";
import { linearizable } from "./named-checks.ts";
import { scenario } from "./scenario.ts";

/** Each client keeps the first table that it is sent, and never tells the server of a write. */
const cache = scenario({
  name: "cache",
  title: "a cache that is never updated",
  settings: {
    nodes: { kind: "choice", of: [1], about: "nodes" },
    clients: { kind: "choice", of: [2], about: "clients" },
  },
  node: () => (host) => {
    const table = { value: null };
    const socket = host.net.open({
      port: 1,
      codec: jsonCodec(),
      onMessage: (_, from) => socket.send(from, { type: "table", table }),
    });
  },
  client: (host) => {
    const joined = new Promise((onMessage) =>
      host.net.open({ port: 1, codec: jsonCodec(), onMessage }).send({ host: "n1", port: 1 }, { type: "join" }),
    );
    return {
      invoke: async ({ f, value }) => {
        const { table } = await joined;
        if (f === "write") table.value = value;
        return { type: "ok", value: table.value };
      },
    };
  },
  operations: () => [
    { process: 0, afterUs: 1, f: "write", value: 1 },
    { process: 1, afterUs: 300_000, f: "read", value: null },
  ],
  faults: { kinds: [] },
  checks: [linearizable("register")],
});

test("a system that works only through shared memory fails", async () => {
  const { properties } = await run(cache, { seed: "1" });
  expect(properties.filter(({ verdict }) => verdict === "invalid").map(({ name }) => name)).toEqual(["linearizable"]);
});

test.each(["crdt-sets", "stack"])("%s and its monitors do not depend on the identity of messages", async (name) => {
  const listed = await loadListed(name);
  const { digest } = await run({ ...listed, copyingRunsPerMillion: 0 }, { seed: "1" });
  expect(await run({ ...listed, copyingRunsPerMillion: 1_000_000 }, { seed: "1" })).toMatchObject({
    verdict: "held",
    digest,
  });
});

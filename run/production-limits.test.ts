import { expect, test } from "vitest";
import { DATAGRAM_BYTES_MAX } from "../sim/host.ts";
import { linearizable } from "./named-checks.ts";
import { run } from "./execute.ts";
import { limitWarnings } from "./production-limits.ts";
import { scenario } from "./scenario.ts";

/** Runs a node that sends itself one datagram. */
function sending(sizeBytes: number, limits: { readonly hasProductionLimits?: boolean }) {
  const codec = { typeOf: () => "block", encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes };
  const sender = scenario({
    name: "sender",
    title: "one datagram",
    settings: { nodes: { kind: "choice", of: [1], about: "nodes" } },
    ...limits,
    node: () => (host) => {
      const socket = host.net.open({ port: 7, codec, onMessage: () => host.mark("arrived") });
      socket.send(socket.address, new Uint8Array(sizeBytes));
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1, f: "write", value: 1 }],
    faults: { kinds: [] },
    checks: [linearizable("register")],
  });
  return run(sender, { seed: "1" });
}

test("with production limits, a datagram that is too large for UDP fails the run", async () => {
  const fitting = await sending(DATAGRAM_BYTES_MAX, { hasProductionLimits: true });
  expect([fitting.verdict, fitting.marks["arrived"], limitWarnings(fitting.marks)]).toEqual(["held", 1, []]);
  const { verdict, properties } = await sending(DATAGRAM_BYTES_MAX + 1, { hasProductionLimits: true });
  expect(verdict).toBe("failed");
  expect(properties.find(({ name }) => name === "datagram-size")?.reason).toContain('"type":"block","sizeBytes":65508');
});

test("without them it is delivered, with a warning", async () => {
  const { verdict, marks } = await sending(DATAGRAM_BYTES_MAX + 1, {});
  expect([verdict, marks["arrived"]]).toEqual(["held", 1]);
  expect(limitWarnings(marks)).toEqual([expect.stringContaining("1 datagram exceeded 65507 bytes")]);
});

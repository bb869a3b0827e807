import { runInThisContext } from "node:vm";
import { expect, test } from "vitest";
import { DATAGRAM_BYTES_MAX } from "../sim/host.ts";
import { jsonCodec } from "../systems/kit/json-codec.ts";
import { linearizable } from "./named-checks.ts";
import { run } from "./execute.ts";
import { limitWarnings } from "./production-limits.ts";
import { scenario } from "./scenario.ts";
import { distinctWarnings } from "./warnings.ts";

/** Runs a node that sends itself one datagram. */
function sending(sent: number | object, limits: object, settings = {}) {
  const raw = { typeOf: () => "block", encode: (bytes: Uint8Array) => bytes, decode: (bytes: Uint8Array) => bytes };
  const [codec, message] = typeof sent === "number" ? [raw, new Uint8Array(sent)] : [jsonCodec(), sent];
  const sender = scenario({
    name: "sender",
    title: "one datagram",
    settings: { nodes: { kind: "choice", of: [1], about: "nodes" } },
    node: () => (host) => {
      const socket = host.net.open({ port: 7, codec, onMessage: () => host.mark("arrived") });
      if (typeof sent !== "number") for (let i = 0; i < 50; i++) socket.send(socket.address, { ...sent, list: [1, 2] });
      socket.send(socket.address, message);
    },
    client: () => ({ invoke: async () => ({ type: "ok" }) }),
    operations: () => [{ process: 0, afterUs: 1, f: "write", value: 1 }],
    faults: { kinds: [] },
    checks: [linearizable("register")],
    ...limits,
  });
  return run(sender, { seed: "1", settings });
}

test("a datagram that is too large for UDP fails the run", async () => {
  const fitting = await sending(DATAGRAM_BYTES_MAX, {});
  expect([fitting.verdict, fitting.marks["arrived"], limitWarnings(fitting.marks)]).toEqual(["held", 1, []]);
  const { verdict, properties } = await sending(DATAGRAM_BYTES_MAX + 1, {});
  expect(verdict).toBe("failed");
  expect(properties.find(({ name }) => name === "datagram-size")?.reason).toContain('"type":"block","sizeBytes":65508');
});

test("without production limits it is delivered, with a warning", async () => {
  const { verdict, marks } = await sending(DATAGRAM_BYTES_MAX + 1, { hasProductionLimits: false });
  expect([verdict, marks["arrived"]]).toEqual(["held", 1]);
  expect(limitWarnings(marks)).toEqual([expect.stringContaining("1 datagram exceeded 65507 bytes")]);
});

test.each([new Uint8Array(1), new Map(), new Date(0), Number.NaN, undefined])("JSON cannot carry %o", async (item) => {
  const message = { type: "put", absent: undefined, zero: -0, list: [1, item] };
  const named = expect.stringContaining("type put: message.list[1] is ");
  const { digest, ...lenient } = await sending(message, { hasProductionLimits: false });
  expect(lenient).toMatchObject({ verdict: "held", warnings: [named] });
  const strict = await sending(message, {});
  expect([strict.verdict, strict.digest, strict.properties.at(-1)?.reason]).toEqual(["failed", digest, named]);
});

test.each(["chance(0.5)", "chance(NaN)", "between(0.1, 0.9)", "below(2.5)"])("a run names %s", async (call) => {
  const node = runInThisContext(`() => (host) => void host.random.${call}`, { filename: "/app/node.js" });
  expect((await sending(1, { node })).warnings).toEqual([expect.stringContaining(`node.js:1: random.${call} needs`)]);
});

test("warnings beyond the fifth are mentioned, also in the sum of runs", () => {
  expect(distinctWarnings([..."edcbaa"])).toEqual([..."abcde"]);
  const cut = distinctWarnings([..."uvwxyz"]);
  expect(cut).toEqual([..."uvwxy", expect.stringContaining("more warnings")]);
  expect(distinctWarnings([...cut, "u"])).toEqual(cut);
});

import { expect, test } from "vitest";
import { guestUse } from "../../runtime/guest-bridge/guest-use.ts";
import { jsonCodec } from "../../systems/kit/json-codec.ts";
import { validVerdict } from "../checks.ts";
import { run } from "../execute.ts";
import { scenario } from "../scenario.ts";
import { inputHashOf } from "./costs.ts";
import { Traffic } from "./traffic.ts";
import { requestReaderOf } from "../../servers/traffic.ts";

guestUse.isLoaded = true;

const codec = jsonCodec();
const bytesOf = (text) => new TextEncoder().encode(text);
const GET = "*2\r\n$3\r\nget\r\n$1\r\nk\r\n";

/** Each of ten calls takes 10 ms on the server, and the server is ready 300 ms after the chaos phase. */
const subject = scenario({
  name: "costly",
  title: "known costs",
  nodeNames: ["server"],
  settings: {
    clients: { kind: "choice", of: [1], about: "" },
    chaosUs: { kind: "choice", of: [2_400_000], about: "" },
    latencyUs: { kind: "choice", of: [100], about: "" },
  },
  node: () => async (host) => {
    // It stands for a guest, as only their runs have decoded requests.
    guestUse.boots++;
    const socket = host.net.open({
      port: 7,
      codec,
      onMessage: (_, from) => void host.timers.after(10_000, () => socket.send(from, { type: "pong" })),
    });
    for (const port of [80, 6379]) host.net.listen(port, () => ({ onData: () => {} }));
    const file = await host.disk.open("/log", { create: true });
    for (let i = 0; i < 3; i++) await file.write(0, new Uint8Array(100));
    await file.sync();
  },
  client: (host) => {
    let answer = () => {};
    const socket = host.net.open({ port: 0, codec, onMessage: () => answer({ type: "ok" }) });
    const send = async (port, texts) => {
      const connection = await host.net.connect({ host: "server", port }, () => ({ onData: () => {} }));
      for (const text of texts) connection.write(bytesOf(text));
    };
    host.timers.after(100_000, () =>
      Promise.all([send(6379, [GET + GET + GET.slice(0, 9), GET.slice(9)]), send(80, ["a", "b"])]),
    );
    return {
      invoke: () =>
        new Promise((resolve) => {
          answer = resolve;
          socket.send({ host: "server", port: 7 }, { type: "ping" });
        }),
    };
  },
  operations: () => Array.from({ length: 10 }, () => ({ process: 0, afterUs: 150_000, f: "ping", value: null })),
  watch: (control) => ({
    silently: [{ name: "ready", withinUs: 1_000_000, pending: () => (control.nowUs < 3_300_000 ? "not yet" : null) }],
  }),
  faults: { kinds: ["pause"] },
  checks: [{ name: "nothing", check: () => validVerdict("nothing", 1) }],
});
const runWith = (faults, options) => run(subject, { seed: "1", plan: { format: 1, faults } }, options);

test("counts messages, requests, connections and the use of disks", async () => {
  const { costs } = await runWith([]);
  expect(costs).toMatchObject({
    messages: 22,
    "messages ping": 10,
    "bytes pong": 10 * codec.encode({ type: "pong" }).length,
    "messages port 80 client": 2,
    "requests redis GET": 3,
    "bytes port 6379 client": 3 * GET.length,
    connections: 2,
    syncs: 1,
    "written server": 300,
    stored: 100,
    "recoveryUs ready": 300_000,
  });
  expect(Math.round(costs["medianUs ping"] / 5_000)).toBe(2);
  expect(costs.stallUs).toBeLessThan(20_000);
  expect(costs).not.toHaveProperty("faultMeanUs ping");
});

test("a fault shows in its own latencies and in the time without a success, with and without a trace", async () => {
  const faults = [{ kind: "pause", hosts: ["server"], atUs: 1_000_000, forUs: 700_000 }];
  const [calm, paused, traced] = [await runWith([]), await runWith(faults), await runWith(faults, { isTracing: true })];
  expect(paused.costs["meanUs ping"]).toBeLessThan(20_000);
  expect(paused.costs["faultMeanUs ping"]).toBeGreaterThan(500_000);
  expect(paused.costs.stallUs).toBeGreaterThan(500_000);
  expect(traced.costs).toEqual(paused.costs);
  expect(inputHashOf(paused.input)).not.toBe(inputHashOf(calm.input));
});

/** Each list has the writes of one client to the same port, and the server replies to each write. */
function trafficOf(connections) {
  const traffic = new Traffic({ requestReaderOf });
  guestUse.boots++;
  for (const [connection, writes] of connections.entries()) {
    const client = { state: "syn-sent", host: { name: "c" }, peer: { name: "s" }, connection, remotePort: 6379 };
    const server = { state: "syn-received", host: client.peer, peer: client.host, connection, localPort: 6379 };
    for (const text of writes) {
      traffic.onWrite(client, bytesOf(text));
      traffic.onWrite(server, bytesOf("+OK\r\n"));
    }
  }
  return { requests: traffic.requests.get("redis") ?? 0, messages: [...traffic.messages.values()] };
}

test("counts requests after a TLS handshake", () => {
  const writes = ["\x16\x03\x03\x00\x02{}", GET, GET];
  expect(trafficOf([writes])).toEqual({ requests: 2, messages: [1, 1] });
});

test("counts the writes of a connection that is not decoded, or no longer", () => {
  const large = `*2\r\n$3\r\nget\r\n$2000000\r\n${"k".repeat(1_999_999)}`;
  expect(trafficOf([[GET, large, "k\r\n", GET, GET]])).toEqual({ requests: 1, messages: [3, 3] });
  expect(trafficOf([[GET], ["a", "b"]])).toEqual({ requests: 1, messages: [2, 2] });
});

import { expect, test } from "vitest";
import { lossReasons } from "./breaks.ts";
import { messagesOf } from "./messages.ts";

const ends = { port: 80, peerPort: 5 };
const write = (position, length, more = {}) => ["n1", "net.write", { ...ends, to: "c1", position, length, ...more }];
const read = (position) => ["c1", "net.data", { port: 5, peerPort: 80, peer: "n1", position }];
const RESET = ["c1", "net.close", { port: 5, peerPort: 80, peer: "n1", error: "ECONNRESET" }];
const REPLY = { responses: ["200 text"] };

test.each([
  ["never arrives", [write(400, 400, REPLY)]],
  ["never arrives", [write(100, 100, REPLY), read(100), write(400, 300, REPLY)]],
  ["arrives only in part", [write(400, 400, REPLY), read(300)]],
  ["arrives only in part", [write(300, 300), read(300), write(400, 100, REPLY)]],
])("a reply %s: %#", (fate, records) => {
  const trace = [...records, RESET].map(([host, action, data], event) => ({ host, action, data, event }));
  expect(lossReasons(trace)(messagesOf(trace).at(-1))).toBe(`${fate}: its connection is reset`);
});

test("a crash is not blamed for a reply whose receiver had closed the connection", () => {
  const records = [
    write(400, 400, REPLY),
    read(300),
    ["n1", "net.end", { ...ends, peer: "c1" }],
    ["c1", "host.kill", {}],
  ];
  const trace = records.map(([host, action, data], event) => ({ host, action, data, event }));
  expect(lossReasons(trace)(messagesOf(trace).at(-1))).toBe("is only partly read by c1, which closes its connection");
});

test("a sender's loss of power is not blamed for a message that had arrived", () => {
  const records = [
    write(400, 400, REPLY),
    ["n1", "net.segment", { port: 80, fromPort: 5, ack: 401 }],
    ["n1", "host.power-loss", {}],
    ["c1", "host.power-loss", {}],
  ];
  const trace = records.map(([host, action, data], event) => ({ host, action, data, event }));
  expect(lossReasons(trace)(messagesOf(trace).at(-1))).toBe("arrives, but is never read by c1: c1 crashes");
});

test("a datagram that is dropped at a crash names the host that crashed", () => {
  const record = { host: "n2", action: "net.send", data: { to: "n1", ordinal: 3 } };
  const trace = [record, { host: "n2", action: "net.drop", data: { to: "n1", ordinal: 3, reason: "crash" } }];
  expect(lossReasons(trace)({ at: 0, record, from: "n2", to: "n1" })).toBe("never arrives: n1 crashes");
});

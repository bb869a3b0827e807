import { expect, test } from "vitest";
import { messageLines } from "./message-lines.ts";

const record = (ms, host, action, data) => ({ event: ms, timeUs: ms * 1000, host, action, data, cause: 0 });
const send = (ms, from, to, ordinal) => record(ms, from, "net.send", { to, ordinal, type: `m${ordinal}` });
const deliver = (ms, from, to, ordinal) => record(ms, to, "net.deliver", { from, ordinal });

function textsOf(trace): string[] {
  const lines = messageLines({ outcome: { trace } }, { values: [] });
  return lines.filter(({ sort }) => sort === "message").map(({ words }) => words());
}

test("a message is late also if a fault holds all those of its direction", () => {
  const held = [1, 2, 3];
  const trace = [
    send(1, "n1", "n2", 0),
    deliver(2, "n1", "n2", 0),
    ...held.map((ordinal) => send(10 * ordinal, "n2", "n1", ordinal)),
    ...held.map((ordinal) => deliver(900, "n2", "n1", ordinal)),
  ];
  expect(textsOf(trace)).toEqual([
    "n1 sends m0 to n2",
    ...held.map((ordinal) => `n2 sends m${ordinal} to n1 (arrives at 900.000 ms)`),
  ]);
});

test("a slow link makes no message late", () => {
  const trace = [
    send(1, "n1", "n2", 0),
    send(2, "n1", "n2", 1),
    deliver(300, "n1", "n2", 0),
    deliver(500, "n1", "n2", 1),
  ];
  expect(textsOf(trace)).toEqual(["n1 sends m0 to n2", "n1 sends m1 to n2"]);
});

test("a message that its receiver reads in several chunks says so", () => {
  const write = (ms, text, position) =>
    record(ms, "n1", "net.write", { to: "n2", port: 1, peerPort: 2, messages: [text], position, length: 10 });
  const read = (ms, position) => record(ms, "n2", "net.data", { peer: "n1", port: 2, peerPort: 1, position });
  const trace = [write(1, "whole", 10), read(2, 10), write(3, "split", 20), read(4, 14), read(5, 20)];
  expect(textsOf(trace)).toEqual(["n1 sends whole to n2", "n1 sends split to n2 (arrives in parts)"]);
});

test("a datagram that a later one overtakes says when it arrives", () => {
  const trace = [send(1, "n1", "n2", 0), send(2, "n1", "n2", 1), deliver(3, "n1", "n2", 1), deliver(9, "n1", "n2", 0)];
  expect(textsOf(trace)).toEqual(["n1 sends m0 to n2 (is overtaken, and arrives at 9.000 ms)", "n1 sends m1 to n2"]);
});

test("a broadcast names the copy that is lost", () => {
  const copies = ["n2", "n3"].map((to) => send(1, "n1", to, 0));
  const [text] = textsOf([...copies, deliver(2, "n1", "n2", 0), record(900, "n1", "host.pause")]);
  expect(text).toBe("n1 sends m0 to n2, n3 (the copy to n3 is never read by n3)");
});

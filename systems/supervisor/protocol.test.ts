import { expect, test } from "vitest";
import { jsonCodec } from "../kit/json-codec.ts";
import { supervisorCodec } from "./protocol.ts";

const task = { number: 3, agent: "a", session: 1, generation: 2 };
const codec = supervisorCodec();

test.each([
  { type: "report", report: { agent: "a", session: 1, ended: [2] } },
  { type: "answer", call: "1.1", answer: null },
  { type: "launch", call: "1.1", task, start: { kind: "join", peers: [task] } },
  { type: "launch", call: "1.1", task, start: { kind: "reseed", from: task } },
  { type: "add", call: "1.1", task, peerUrl: "http://a:1" },
  { type: "remove", call: "1.1", task, id: "7" },
  { type: "stop", call: "1.1", task },
])("$type survives its encoding", (message) => {
  const bytes = codec.encode(message);
  expect([codec.decode(bytes), codec.sizeOf(message)]).toEqual([message, bytes.length]);
});

test.each([
  ["another format", { type: "survey", format: 2 }],
  ["an unknown type", { type: "reboot", task }],
  ["a path as a task's number", { type: "destroy", task: { ...task, number: "../x" } }],
  ["no task", { type: "stop" }],
  ["a seed without a source", { type: "launch", task, start: { kind: "reseed" } }],
  ["peers that are no tasks", { type: "launch", task, start: { kind: "join", peers: [1] } }],
  ["an id that is no number", { type: "promote", task, id: "x" }],
  ["a report without its tasks", { type: "report", report: { agent: "a", session: 1 } }],
])("a message with %s is refused", (_what, message) => {
  expect(() => codec.decode(jsonCodec().encode({ format: 1, call: "1.1", ...message }))).toThrow("malformed");
});

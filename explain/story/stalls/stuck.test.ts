import { expect, test } from "vitest";
import { stuckLines } from "./stuck.ts";

const ends = { port: 5, peerPort: 80 };
const OPEN = ["c1", "net.open", { ...ends, peer: "db" }];
const ASK = ["c1", "net.write", { ...ends, to: "db", requests: ["GET k"], position: 5 }];
const OWN_CLOSE = ["db", "net.segment", { from: "c1", segment: "fin", fromPort: 5, port: 80 }];

function told(...records) {
  const trace = records.map(([host, action, data], event) => ({ host, action, data, event, timeUs: 1000 * event }));
  const outcome = { trace: [...trace, { host: null, action: "end", timeUs: 1e6 }] };
  return stuckLines({ outcome }, new Set(["c1"]));
}

test("a host waits for a reply only while its connection is open, and has given up only if it does not connect again", () => {
  expect(told(OPEN, ASK)).toEqual(["c1 has got no reply from db to its request at 1.000 ms (#1): GET k"]);
  expect(told(OPEN, ASK, OWN_CLOSE)).toEqual([
    "c1 lost or closed a connection to db at 2.000 ms (#2), and has not tried to connect again",
  ]);
  expect(told(OPEN, ASK, OWN_CLOSE, ["c1", "net.open", { port: 6, peerPort: 80, peer: "db" }])).toEqual([]);
  expect(told(OPEN, ASK, OWN_CLOSE, ["c1", "net.drop", { to: "db", segment: "syn", fromPort: 6 }])).toEqual([]);
});

test("the goroutines of all hosts are ranked together, the unusual ones first", () => {
  const idle = { count: 1, state: "select", calls: ["run"] };
  const waiting = new Map(Object.entries({ n1: [idle], n2: [idle], n3: [idle, { ...idle, calls: ["apply"] }] }));
  const recording = { outcome: { trace: [{ action: "end", timeUs: 1 }] }, waiting };
  expect(stuckLines(recording, new Set(["n1"]))).toEqual([
    "n3 has 1 goroutine in select: apply",
    "n1, n2, n3 have 3 goroutines in select: run",
  ]);
});

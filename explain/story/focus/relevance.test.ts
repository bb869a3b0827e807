import { expect, test } from "vitest";
import { withoutIdling } from "./relevance.ts";

const focus = { values: [], keys: [], otherKeys: [], written: new Map() };
const change = { at: 0, timeUs: 0, host: "n1", sort: "stored", data: "a record", changes: "n1" };

/** Two timers of one second, which are 100 ms apart. */
function messages(dataOf) {
  return Array.from({ length: 20 }, (_, i) => {
    const timeUs = (i >> 1) * 1_000_000 + (i % 2) * 100_000;
    return { at: i + 1, timeUs, host: "n1", peers: ["n2"], sort: "message", shape: "ping", data: dataOf(i) };
  });
}

test("after the last change, a heartbeat on two connections keeps only its first message", () => {
  const lines = [change, ...messages(() => "ping")];
  expect(withoutIdling(lines, focus, () => false)).toEqual(lines.slice(0, 2));
});

test("messages with uneven intervals and their own contents are no routine", () => {
  const lines = [change, ...messages((i) => `ping ${i}`)];
  expect(withoutIdling(lines, focus, () => false)).toEqual(lines);
});

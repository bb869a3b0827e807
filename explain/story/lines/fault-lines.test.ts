import { expect, test } from "vitest";
import { faultLinesOf, unmarkedNote } from "./fault-lines.ts";

function noteFor(count: number, suspects): string[] {
  const data = { to: "n2", type: "ping", reason: "choice" };
  const trace = Array.from({ length: count }, (_, i) => ({
    event: i,
    timeUs: i,
    host: "n1",
    action: "net.drop",
    data,
  }));
  return unmarkedNote({ trace }, suspects, faultLinesOf({ trace }, suspects, [], [], { until: count, values: [] }));
}

test("a note says if only some of the needed lost messages are shown as faults", () => {
  expect(noteFor(7, ["messages"])).toEqual(['The label "fault" marks 5 of the 7 lost or delayed messages.']);
  expect(noteFor(5, ["messages"])).toEqual([]);
  expect(noteFor(7, [])).toEqual([]);
});

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { sweep } from "../../tests/sweep.ts";
import { violatingOperation } from "../verdict.ts";
import { isLinearizable } from "./brute-force.ts";
import { checkLinearizability } from "./check.ts";
import { kvModel } from "./models/register.ts";
import { CASES } from "./random-cases.fixture.ts";
import { randomHistory } from "./random-history.fixture.ts";

/** Rows of process, function, argument, result, and the times of call and return in ms. */
function evidenceOf(...rows) {
  const operations = rows.map(([process, f, input, output, call, end], id) => {
    const times = { call, return: end, callUs: call * 1000, returnUs: end === Infinity ? -1 : end * 1000 };
    return { id, process, f, key: undefined, input, output, isPending: end === Infinity, ...times };
  });
  return checkLinearizability(operations, kvModel()).evidence;
}

const put = (process, value, call, end) => [process, "put", value, value, call, end];
const get = (process, value, call, end) => [process, "get", null, value, call, end];
const cas = (process, from, to, isOk, call, end) => [process, "cas", [from, to], isOk, call, end];

describe("the anomalies of a register", () => {
  it.each([
    [[get(0, 7, 0, 1), put(1, 7, 2, 3)], 0],
    [[put(0, 1, 0, 1), put(0, 2, 2, 3), get(1, 1, 5, 6), get(2, 1, 7, 8)], 1],
    [[put(0, 1, 0, 1), get(1, null, 2, 9), get(2, null, 3, 4)], 2],
  ])("the violating operation is the one that the sentence blames: %j", (rows, process) => {
    const evidence = evidenceOf(...rows);
    expect(evidence.lines[0]).toContain(`: process ${process} read`);
    expect(violatingOperation(evidence).process).toBe(process);
  });

  it.each([
    [
      [put(0, "v65", 0, 2), get(0, null, 1003, 1004)],
      'stale read: process 0 read null, although its write of "v65" had completed 1,001 ms earlier',
    ],
    [
      [put(0, 1, 0, 1), put(0, 2, 2, Infinity), get(1, 2, 3, 4), get(2, 1, 9, 10)],
      "stale read: process 2 read 1, although process 1 had read 2, which is newer, 5 ms earlier",
    ],
    [
      [put(0, 1, 0, 1), put(0, 2, 2, 3), get(1, 1, 5, 6), get(2, 1, 7, 8)],
      "lost write: process 1 read 1, although process 0's write of 2 had completed 2 ms earlier. None of the 2 later reads saw that write",
    ],
    [
      [put(0, 1, 0, 5), put(1, 2, 1, 3), get(1, 1, 6, 7), get(1, null, 9, 10)],
      "lost write: process 1 read null, although process 0's write of 1 had completed 4 ms earlier",
    ],
    [[get(0, 7, 0, 1)], "value never written: process 0 read 7, which no completed or pending operation wrote"],
    [
      [get(0, 7, 0, 1), put(1, 7, 4, 5)],
      "read from the future: process 0 read 7, although process 1's write of 7 began only 3 ms later",
    ],
    [
      [put(0, 1, 0, 1), cas(1, 1, 2, true, 2, 5), cas(2, 1, 3, true, 3, 6)],
      "two winners of a cas: process 1 replaced 1 by 2, and process 2 replaced it by 3, although nothing wrote 1 again",
    ],
    [
      [put(0, 1, 0, 2), put(1, 2, 1, 3), get(0, 1, 4, 6), get(1, 2, 5, 7)],
      "conflicting reads: process 0 read 1 and process 1 read 2, although no write was in progress",
    ],
    [
      [put(0, 1, 0, 1), cas(1, 1, 2, false, 2, 3)],
      "cas refused wrongly: process 1's cas did not find 1, although process 0's write of 1 had completed 1 ms earlier, and nothing else was written",
    ],
  ])("names case %#", (rows, line) => {
    expect(evidenceOf(...rows).lines).toEqual([line]);
  });

  it("never calls a value newer that was written earlier", () => {
    const rows = [put(0, 1, 0, 1), put(0, 2, 2, Infinity), get(1, 2, 3, 4), get(2, 1, 5, 6), get(3, 2, 7, 8)];
    expect(evidenceOf(...rows).lines[0]).toMatch(/^stale read: process 2 read 1, although process 1 had read 2/);
  });

  it("shows the field in which long values differ", () => {
    const [old, young] = [1, 2].map((version) => ({ text: "x".repeat(100), version }));
    const { lines } = evidenceOf(put(0, old, 0, 1), put(0, young, 2, 3), get(1, old, 4, 5));
    expect(lines[1]).toBe("the value: version is 1, expected 2");
  });

  for (const { name, model, call, options } of CASES.filter((each) => /register|^kv$/.test(each.name))) {
    if (model.anomalyIn === undefined) continue;
    it(`names most invalid histories, and no valid one: ${name}`, () => {
      const counts = { invalid: 0, named: 0 };
      const property = fc.property(randomHistory(model, call, options), (operations) => {
        const isNamed = model.anomalyIn(operations, operations) !== undefined;
        if (isLinearizable(operations, model)) expect(isNamed).toBe(false);
        else counts.invalid++;
        counts.named += Number(isNamed);
      });
      fc.assert(property, { numRuns: sweep(400, 1000), seed: 7 });
      expect(counts.named).toBeGreaterThan(counts.invalid * 0.7);
    });
  }
});

import { expect, test } from "vitest";
import { decodeTopology, encodeTopology } from "./format.ts";
import { topologyOf } from "./layout.ts";
import { formatPosition, hasReached, isInHistory, parsePosition } from "./position.ts";

const [A, B] = ["3e11fa47-71ca-11e1-9e33-c80aa9429562", "f0000000-0000-0000-0000-000000000001"];

test("a set of MySQL's transactions is sorted and merged, with its gaps and tags", () => {
  const position = parsePosition(`${B}:3:2:1,\n${A.toUpperCase()}:7:1-5:tag:1-2`);
  expect(formatPosition(position)).toBe(`${A}:1-5,${A}:7-7,${A}:tag:1-2,${B}:1-3`);
  expect(parsePosition(formatPosition(position))).toEqual(position);
  for (const text of [
    A,
    `${A}:`,
    `${A}:0`,
    `${A}:5-3`,
    `${A}:tag`,
    `${A}:1,0-1-2`,
    `0-1-2,${A}:1`,
    `${A}:${2n << 60n}`,
  ])
    expect(() => parsePosition(text), text).toThrow(RangeError);
});

test.each([
  [`${A}:1-5,${B}:1`, `${A}:1-5`, true],
  [`${A}:1-5:7`, `${A}:2-3:7`, true],
  [`${A}:1-5`, `${A}:1-5,${B}:1`, false],
  [`${A}:1-3:5-9`, `${A}:1-5`, false],
  [`${A}:2-5`, `${A}:1-5`, false],
  [`${A}:1-5`, `${A}:tag:1`, false],
])("%s contains %s: %s", (whole, part, expected) => {
  const [position, target] = [parsePosition(whole), parsePosition(part)];
  expect([hasReached(position, target), isInHistory(target, position)]).toEqual([expected, expected]);
});

test.each([
  ["0-1-17", 1],
  [`${A}:1-5:7,${B}:tag:2`, 2],
])("a topology keeps the position %s in format %i", (text, format) => {
  const pools = [{ name: "a", range: { min: 0, max: null }, primary: "db1", replicas: [] }];
  const topology = topologyOf({ isSemiSync: false, pools, spares: [] });
  topology.pools[0].loss = { server: "db0", after: parsePosition(text), reasons: [] };
  const bytes = encodeTopology(topology);
  expect([bytes[8], decodeTopology(bytes)]).toEqual([format, topology]);
});

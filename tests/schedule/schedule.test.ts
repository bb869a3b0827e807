import * as fs from "node:fs";
import fc from "fast-check";
import { globSync } from "tinyglobby";
import { expect, test } from "vitest";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { repository } from "../docs/pages.ts";
import { formatSchedule, parseSchedule, readSchedule, shardOf } from "./schedule.ts";

const SLOW_SECONDS = 200;

test("every test file has one row, and every row a file", () => {
  const files = globSync(`{${SOURCE_FOLDERS},tests}/**/*.test.ts`, { cwd: repository, ignore: "**/node_modules/**" });
  const rows = readSchedule().map(({ file }) => file);
  expect(rows.sort(), "Add a file with `SEEDBED_TEST_RECORD=1 npx vitest run FILE`").toEqual(files.sort());
});

test("every input exists, and every slow file that a push may leave out names its inputs", () => {
  const entries = readSchedule();
  expect(entries.flatMap(({ inputs }) => inputs).filter((name) => !fs.existsSync(`${repository}/${name}`))).toEqual([]);
  const slow = entries.filter(({ when, seconds }) => when !== "push" && seconds >= SLOW_SECONDS);
  expect(slow.filter(({ inputs }) => inputs.length === 0).map(({ file }) => file)).toEqual([]);
});

test("rows are read as they were written, also from a file that was saved on Windows", () => {
  fc.assert(
    fc.property(fc.subarray(readSchedule()), (entries) => {
      const text = formatSchedule(entries);
      for (const saved of [text, `\uFEFF${text.replaceAll("\n", "\t\r\n")}\r\n`])
        expect(parseSchedule(saved)).toEqual(entries.toSorted((a, b) => (a.file < b.file ? -1 : 1)));
    }),
    { numRuns: 10 },
  );
});

test.each([
  ["a.long.test.ts\tnever\t1", "expected push, turn or deferred"],
  ["a.long.test.ts\tpush 3\t1", "expected push, turn or deferred"],
  ["a.long.test.ts\tturn 11\t1", "expected a turn from 0 to 10"],
  ["a.long.test.ts\tpush", "expected a cost"],
  ["a.long.test.ts\tturn\t2\t\t\t\tname", "expected a cost"],
  ["a.long.test.ts\tturn\t2\t\t\t1", "has names"],
  ["a.long.test.ts\tdeferred\t2\t\t\t1\tname", "has no part"],
  ["a.long.test.ts\tpush\t2\t\t\t3\tname", "cannot cost more"],
  ["a.long.test.ts\tpush\t2\t\trun", "has no inputs"],
  ["a.test.ts\tturn\t1", "quick tests run on each push"],
  ["a.test.ts\tdeferred\t1", "quick tests run on each push"],
])("the row %j is refused", (row, message) => {
  expect(() => parseSchedule(`header\n${row}`)).toThrow(message);
});

test("shards have each item once, and differ by no more than the most costly one", () => {
  fc.assert(
    fc.property(fc.array(fc.integer({ min: 1, max: 300 })), fc.integer({ min: 1, max: 8 }), (costs, count) => {
      const items = [...costs.keys()];
      const shards = Array.from({ length: count }, (_, index) => shardOf(items, (i) => costs[i], { index, count }));
      expect(shards.flat().sort((a, b) => a - b)).toEqual(items);
      const loads = shards.map((shard) => shard.reduce((sum, i) => sum + costs[i], 0));
      expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(Math.max(0, ...costs));
    }),
  );
});

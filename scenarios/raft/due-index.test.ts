import { expect, test } from "vitest";
import { dueIndex } from "./due-index.ts";

test("followers may be one look behind only while the log never rests", () => {
  const due = dueIndex();
  const commits = Array.from({ length: 20 }, (_, i) => i + 1);
  expect(commits.map(due)).toEqual(commits);
  expect([25, 30, 30, 35].map(due)).toEqual([20, 25, 30, 35]);
});

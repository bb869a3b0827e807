import { expect, test } from "vitest";
import type { ShrunkFailure } from "../../campaign/shrink/failures.ts";
import { shrunkFailureText } from "./shrunk.ts";

test("a campaign says when shrinking gave up", () => {
  const text = (isComplete: boolean): string => {
    const record = { after: { faults: 9, operations: 80 }, attempts: 12, isComplete };
    return shrunkFailureText({ first: { scenario: "kv" }, kind: "s", runs: 1, record } as ShrunkFailure, "replay");
  };
  expect(text(true)).toBe("shrunk: kv  s\n  9 faults, 80 operations: replay");
  expect(text(false)).toBe(`${text(true)}\n  gave up at a limit after 12 attempts; seedbed shrink may make it smaller`);
});

import { expect, test } from "vitest";
import { checkHistory } from "../check.ts";
import { caseEvents } from "./shorthand.fixture.ts";

const evidenceOf = (...h: string[]) =>
  checkHistory({ events: caseEvents({ name: "", w: "list-append", h, pair: true }) }, { model: "list-append" })
    .evidence;

test("an acknowledged append that the final read lacks is called missing, and keeps its kind and signature", () => {
  const { lines, kinds, signatureLine } = evidenceOf("ax1", "ax2ay3", "rx1ry3");
  expect(signatureLine).toMatch(/^Ruled out: /);
  expect(lines[0]).toBe(
    `missing append: transaction 3 appended 2 to key "x" and was acknowledged, but the final read (transaction 5) lacks it. ${signatureLine}`,
  );
  expect(kinds).toEqual(["G-single-item"]);
});

test("an append that a later read has is not called missing", () => {
  expect(evidenceOf("ax1", "ax2ay3", "rx1ry3", "rx12").lines[0]).toMatch(/^G[\w-]+: .* Ruled out: /);
});

test("if the final reads are repeated, the first that lacks the append is named", () => {
  const { lines, proof } = evidenceOf("ax1", "ax2ay3", "rx1ry3", "az4", "rx1ry3rz4");
  expect(lines[0]).toContain("was acknowledged, but transaction 5 and all later reads lack it.");
  expect(proof).toHaveLength(2);
});

test("if the anomaly has no read, the first read after it is named", () => {
  const { lines, kinds } = evidenceOf("ax1", "ax2", "rx2", "rx2");
  expect(kinds).toEqual(["G0-realtime"]);
  expect(lines[0]).toContain("was acknowledged, but transaction 5 and all later reads lack it.");
});

/** Needs xmllint (Debian: libxml2-utils). */
import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect, test } from "vitest";
import { formatJunit } from "./junit.ts";
import { line, reportOf } from "./report.fixture.ts";

const schema = path.join(import.meta.dirname, "junit.xsd");

/** What xmllint complains of; nothing for a valid document. */
function complaints(xml: string): string {
  const { error, stderr } = spawnSync("xmllint", ["--noout", "--schema", schema, "-"], {
    input: xml,
    encoding: "utf8",
  });
  if (error !== undefined) throw new Error("xmllint is missing: apt-get install libxml2-utils", { cause: error });
  return stderr.replace(/^- validates\n$/, "");
}

const runs = [
  line("kv", "1", "held"),
  line("kv", 'a "<&>" \u0001', "failed", { repro: "x" }),
  line("kv", "3", "failed", { isCorpus: true, corpusId: "ab" }),
  line("kv", "4", "unknown"),
];

test.each([
  ["every kind of case", reportOf(runs, { kv: 5, set: 1 })],
  ["runs that hold", reportOf(runs.slice(0, 1))],
  ["no run", reportOf([])],
])("JUnit of %s is valid", (_what, report) => {
  expect(complaints(formatJunit(report))).toBe("");
});

test("a document that is not valid is complained of", () => {
  expect(complaints(formatJunit(reportOf(runs)).replace(/ name="kv"/, ""))).toContain("'name' is required");
});

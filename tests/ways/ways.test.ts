/** The table of the ways to run knows every flag of `campaign`, and has every pair of them that the tool accepts. */
import * as path from "node:path";
import { expect, test } from "vitest";
import yargs from "yargs";
import { choiceOf, demandFitting, demandResumable } from "../../cli/campaign-arguments.ts";
import { costRequestOf } from "../../cli/complete-report.ts";
import { DEFINITIONS } from "../../cli/definitions/index.ts";
import { UsageError } from "../../runtime/command/errors.ts";
import { CROSSED, IMPOSSIBLE, NOT_CROSSED, REFUSED, wordsOf } from "./flags.mjs";
import { CHOICES, isListed, nameOf, rowsOf } from "./rows.mjs";

const FLAGS = DEFINITIONS.find(({ name }) => name === "campaign")!.flags!;
const PAIRS = CHOICES.flatMap((x) => CHOICES.filter((y) => x.name < y.name).map((y) => [x, y]));
const ROWS = rowsOf().filter(({ via }) => via === undefined);

const flagsOf = (pair) => Object.fromEntries(pair.map(({ name, value }) => [name, value]));

function isAccepted(row): boolean {
  const plan = row.plan && path.join(import.meta.dirname, "system", row.plan);
  const words = wordsOf(row, { plan, shard: row.shard && "0/2", resume: row.resume && "results" });
  const options = Object.fromEntries(Object.entries(FLAGS).map(([name, flag]) => [name, flag.options]));
  const args = yargs(words).options(options).parseSync();
  try {
    demandFitting(args);
    if (row.resume) demandResumable(args, { base: null });
    if (!row.baseline) costRequestOf(args);
    // `chooseRuns` refuses this, after it has loaded the scenarios.
    return !(choiceOf(args).seeds?.kind === "exact" && row.strategy === "coverage");
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

test("every flag of campaign is classified once", () => {
  const classified = [...Object.keys(CROSSED), ...Object.values(NOT_CROSSED).flat()];
  expect(classified.sort()).toEqual(Object.keys(FLAGS).sort());
});

test("every pair of values has a row, unless it is refused or impossible", () => {
  const wanted = PAIRS.filter(([x, y]) => !isListed(REFUSED, x, y) && !isListed(IMPOSSIBLE, x, y));
  const missing = wanted.filter((pair) => !ROWS.some((row) => pair.every(({ name, value }) => row[name] === value)));
  expect(missing.map(flagsOf)).toEqual([]);
});

test("the tool accepts every row, and none of the pairs that are listed as refused", () => {
  expect(ROWS.filter((row) => !isAccepted(row)).map(nameOf)).toEqual([]);
  const refused = PAIRS.filter(([x, y]) => isListed(REFUSED, x, y)).map(flagsOf);
  // Shards without a base would be refused for that reason.
  expect(refused.filter((row) => isAccepted(row) || isAccepted({ base: "b", ...row }))).toEqual([]);
});

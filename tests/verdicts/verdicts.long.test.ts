/** A rotating sample of the table of verdicts (table.mjs), against the built package. The soak runs all of it. */
import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect, inject, test } from "vitest";
import "../cli/compiled.ts";
import { plainEnv } from "../package/pack.ts";
import { buildNumber } from "../schedule/rotation.ts";
import { has } from "../setup/programs.ts";
import { sweep } from "../sweep.ts";
import { LONG_TIMEOUT_MS } from "../timeout.ts";

function expectRight(words: readonly string[], cells: number): void {
  const installed = path.resolve(inject("compiledMain")!, "../../..");
  const sample = sweep(["--sample", `${cells}`, "--turn", `${buildNumber()}`], []);
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [path.join(import.meta.dirname, "main.mjs"), installed, ...words, ...sample],
    { env: plainEnv(), encoding: "utf8", timeout: LONG_TIMEOUT_MS },
  );
  const lines = stdout.trimEnd().split("\n");
  const wrong = lines.filter((line) => line.startsWith("WRONG"));
  expect({ wrong, status }, `${lines.at(-1)}\n${stderr}`).toEqual({ wrong: [], status: 0 });
}

test.each([
  ["each correct system has every function of its workload", "/ has every function$", 100],
  ["a broken function fails, and a harmless change alters no verdict", "^(?!.*(/ check of|/ has every|/ gross /))", 36],
  ["a gross defect fails under the default faults, unless the guarantee allows it", "/ gross /", 12],
  ["a history gets the verdict of its run", "/ check of", 5],
])("%s", (_, grep, cells) => expectRight(["--without-go", "--grep", grep], cells));

test.runIf(has("go"))("the cells of the examples in Go are right", () => expectRight(["--grep", "/ Go /"], 1));

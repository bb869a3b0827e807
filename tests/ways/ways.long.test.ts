/** A rotating sample of the table of the ways to run (rows.mjs), against the built package. The soak runs all of it. */
import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect, inject, test } from "vitest";
import "../cli/compiled.ts";
import { plainEnv } from "../package/pack.ts";
import { buildNumber } from "../schedule/rotation.ts";
import { sweep } from "../sweep.ts";
import { LONG_TIMEOUT_MS } from "../timeout.ts";

test("no way to run fails a correct system or loses a failure", () => {
  const installed = path.resolve(inject("compiledMain")!, "../../..");
  const sample = sweep(["--sample", "2", "--turn", `${buildNumber()}`], []);
  const { status, stdout, stderr } = spawnSync(
    process.execPath,
    [path.join(import.meta.dirname, "main.mjs"), installed, ...sample],
    { env: plainEnv(), encoding: "utf8", timeout: LONG_TIMEOUT_MS },
  );
  expect(status, `${stdout}\n${stderr}`).toBe(0);
});

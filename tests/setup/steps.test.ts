/** The steps of `.ci/run`. They need GNU's `timeout`. */
import { spawnSync } from "node:child_process";
import { describe, expect, test } from "vitest";
import { repository } from "../docs/pages.ts";

/** The exit code and the closing table. It returns only when no process holds the output open. */
function run(steps: string): [number | null, string] {
  const script = `set -euo pipefail; . .ci/steps.sh; ${steps}`;
  const { status, stdout } = spawnSync("bash", ["-c", script], { cwd: repository, encoding: "utf8" });
  return [status, stdout.split("\n\n")[1].replace(/^ +\d+ min \d\d s/gm, "T")];
}

describe.runIf(process.platform === "linux")("the table of times", () => {
  test("has each step and the whole", () => {
    expect(run("step one 1m true; step two 1m true")).toEqual([0, "T  one\nT  two\nT  in all\n"]);
  });

  test("is followed by what was left out", () => {
    expect(run("left_out 'Deferred: two'; step one 1m true")).toEqual([0, "T  one\nT  in all\nDeferred: two\n"]);
  });

  test("ends with a step that fails", () => {
    expect(run("step one 1m sh -c 'exit 3'; step two 1m true")).toEqual([
      3,
      "T  one failed with exit code 3\nT  in all\n",
    ]);
  });

  test("names the limit of a step that was stopped with its children", () => {
    expect(run("step one 0.2s sh -c '(sleep 20; echo survived); true'")).toEqual([
      124,
      "T  one exceeded its limit of 0.2s, and was stopped\nT  in all\n",
    ]);
  });
});

test.each(["--every", "--shard", "--shard 2/2", "--shard 0/0", "--shard=1"])(".ci/run refuses %s", (flags) => {
  const { status, stderr } = spawnSync("bash", [".ci/run", ...flags.split(" ")], { cwd: repository, encoding: "utf8" });
  expect([status, stderr]).toEqual([64, expect.stringMatching(/^Usage: /)]);
});

/**
 * Adds the vitest matcher `await expect(scenario).toHoldFor({ seed: "7" })`, which executes one run in the test's
 * process.
 */
import * as path from "node:path";
import type {} from "vitest";
import { run } from "../../run/execute.ts";
import type { RunInput, RunResult } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { fileOf } from "../../run/scenario-file.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { vitest } from "./vitest.ts";
import { seedbedCommand } from "../../runtime/packages/package-manager.ts";
import { printable } from "../../runtime/text/printable.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";

const { expect, vi } = vitest;

declare module "vitest" {
  interface Matchers<T> {
    /**
     * Runs the scenario with this input in the test's process, and asserts that every property is satisfied. With
     * `not`, asserts that the run fails. An unknown verdict fails both assertions.
     */
    toHoldFor(input: RunInput): Promise<void>;
  }
}

expect.extend({
  async toHoldFor(scenario: Scenario, input: RunInput) {
    if (fileOf(scenario) === null) throw new UsageError("toHoldFor: expected what scenario({ … }) returns.");
    if (vi.isFakeTimers())
      throw new UsageError("toHoldFor: the timers are fake (vi.useFakeTimers), and a run needs real ones.");
    const result = await run(scenario, input);
    for (const warning of result.specification?.warnings ?? []) console.warn(printable(warning));
    // Without `.not`, `isNot` is undefined at run time, although its type is boolean.
    const isNot = this.isNot === true;
    const isWrong = result.verdict === "unknown" || (result.verdict === "held") === isNot;
    return { pass: isWrong === isNot, message: () => describe(scenario, input, result) };
  },
});

function describe(scenario: Scenario, input: RunInput, { verdict, properties }: RunResult): string {
  const word = { held: "holds", failed: "fails", unknown: "is unknown" }[verdict];
  const reasons = properties
    .filter((property) => property.verdict !== "valid")
    .map(({ name, reason }) => `${name}: ${reason}`);
  const lines = [`${scenario.name} ${word} with seed ${quoted(input.seed)}`, ...reasons];
  const file = fileOf(scenario);
  // Suggest a replay command only if the input is just a seed, because the command line would need any other input as
  // files.
  if (Object.keys(input).length === 1 && file !== null)
    lines.push(
      "",
      `replay: ${seedbedCommand()} replay ${shellPath(`${path.relative(process.cwd(), file)}#${scenario.name}`)} ${shellFlag("--seed", input.seed)}`,
    );
  return printable(lines.join("\n"));
}

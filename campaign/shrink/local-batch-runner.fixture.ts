/** A batch runner without processes, for tests and measurements: `execute` may be that of a mutant. */
import type { execute } from "../../run/execute.ts";
import type { RunOptions } from "../../run/run-options.ts";
import type { RunInput } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { PoolResult } from "../workers/pool.ts";
import type { FailureDetails } from "../workers/protocol.ts";
import type { BatchRunner } from "./batch-runner.ts";

type Execute = typeof execute;

/** `runsMax`: what comes after this many runs has no result, as when the search is interrupted. */
export function localBatchRunner(
  execute: Execute,
  subject: Scenario,
  workers = 1,
  runsMax: number = Number.POSITIVE_INFINITY,
): BatchRunner {
  let runs = 0;
  return {
    workers,
    run: async ({ scenario: _, ...options }, inputs) => {
      const results: (PoolResult | undefined)[] = [];
      for (const input of inputs)
        results.push(++runs > runsMax ? undefined : await resultOf(execute, subject, input, options));
      return results;
    },
  };
}

export async function detailsOf(
  execute: Execute,
  subject: Scenario,
  input: RunInput,
  options: RunOptions = {},
): Promise<FailureDetails> {
  const { result, history, verdicts, faultWindows, fates } = await execute(subject, input, options);
  return { result, history, verdicts, faultWindows, fates, trace: [] };
}

async function resultOf(
  execute: Execute,
  subject: Scenario,
  input: RunInput,
  options: RunOptions,
): Promise<PoolResult> {
  try {
    const details = await detailsOf(execute, subject, input, options);
    return { type: "done", id: 0, summary: details.result, wallMs: 0, cpuMs: 0, details };
  } catch (error) {
    const { name, message } = error as Error;
    return { type: "error", id: 0, name, message, stack: "" };
  }
}

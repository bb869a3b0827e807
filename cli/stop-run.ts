/** `replay --until`: runs up to a virtual time, and prints each node's state at that time. */
import { record } from "../explain/reruns/recording.ts";
import { learnTiming } from "../run/execute.ts";
import type { Scenario } from "../run/scenario.ts";
import { nodeLines, nodeReports } from "./report/node-states.ts";
import { printTrace } from "./report/run.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { RunOutcome } from "../run/result.ts";
import { EXIT, quoted, UsageError } from "../runtime/command/errors.ts";
import { inputOf, oneScenario, timed } from "./input.ts";
import type { SeedArguments } from "./run-seed.ts";
import { makeTerminal } from "./terminal.ts";

type PrintFlags = Pick<SeedArguments, "json" | "quiet" | "verbose" | "color">;

/** Runs one seed of a scenario up to the time given with `--until`, and prints each node's state. */
export async function stopSeed(
  args: SeedArguments & { readonly seed: string; readonly until: string },
): Promise<number> {
  const entry = await oneScenario(args.scenario);
  return printUntil(args, args.until, await learnTiming(entry.scenario), async (scenario, until) => {
    const { outcome } = await timed({ ...entry, scenario }, inputOf(args, args.seed), until, args.plan);
    return outcome;
  });
}

/**
 * Executes a run up to `until`, a virtual time in milliseconds, and prints each node's state. Throws UsageError if
 * `until` is invalid or after the end of the run.
 */
export async function printUntil(
  args: PrintFlags,
  until: string,
  stopped: Scenario,
  execute: (scenario: Scenario, options: Pick<RunOptions, "untilUs" | "isTracing">) => Promise<RunOutcome>,
): Promise<number> {
  const untilUs = microseconds(until);
  const recording = await record((each) => execute(each, { untilUs, isTracing: true }), stopped, new Set());
  const { outcome } = recording;
  const { virtualUs, verdict, events, scenario, seed } = outcome.result;
  if (virtualUs < untilUs) {
    const why = verdict === "failed" ? ", where it fails" : "";
    throw new UsageError(`--until ${until}: the run ends at ${virtualUs / 1000} ms${why}. Give an earlier time.`);
  }
  const nodes = nodeReports(recording);
  const terminal = makeTerminal(args);
  if (args.json) {
    terminal.out(`${JSON.stringify({ scenario, seed, timeUs: virtualUs, events, nodes }, null, 2)}\n`);
    return EXIT.held;
  }
  if (args.verbose) printTrace(terminal, outcome);
  terminal.out(`stopped at ${virtualUs / 1000} ms, after event ${events}\n`);
  for (const line of nodeLines(nodes)) terminal.out(`${line}\n`);
  return EXIT.held;
}

/** Parses the value of `--until`, in milliseconds, and returns microseconds. Throws UsageError. */
function microseconds(text: string): number {
  const us = /^\d{1,12}(\.\d{1,3})?$/.test(text) ? Math.round(Number(text) * 1000) : Number.NaN;
  if (Number.isSafeInteger(us)) return us;
  throw new UsageError(
    `--until: expected milliseconds since the start of the run, such as 1500 or 1500.25, found ${quoted(text)}.`,
  );
}

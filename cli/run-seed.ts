/** Runs one seed of a scenario and prints the result, for `seedbed run` and for `seedbed replay` without a repro. */
import { planWarnings } from "../campaign/runs/given-plan.ts";
import { printRun, shownWarnings, warningsOf } from "./report/run.ts";
import { leadingWith } from "./report/leading-kind.ts";
import { isValidated } from "../run/specification/validation.ts";
import { exitOfVerdict } from "../runtime/command/errors.ts";
import { validationMode } from "./arguments.ts";
import type { Inspect } from "./debug/inspect.ts";
import { commandFor, type InputArguments, inputOf, oneScenario, timed } from "./input.ts";
import { makeTerminal } from "./terminal.ts";
import { demandSimulated } from "../run/real-time.ts";
import { strategyWarnings } from "../run/untestable-faults.ts";

export type SeedArguments = InputArguments & {
  readonly scenario: string;
  readonly validate?: string | false | undefined;
  /** True for `seedbed replay`, which prints only the verdict. `seedbed run` also prints every operation. */
  readonly isReplay?: boolean;
};

export async function runSeed(args: SeedArguments, inspect?: Inspect): Promise<number> {
  const terminal = makeTerminal(args);
  const entry = await oneScenario(args.scenario);
  demandSimulated(entry.scenario, { "Unlike campaign and replay, run": true });
  const seed = args.seed ?? "1";
  const input = inputOf(args, seed);
  const options = {
    isTracing: args.verbose,
    isValidating: isValidated(validationMode(args.validate), entry.scenario, seed, 1),
    mustStrike: args.plan !== undefined,
  };
  const { outcome, wallMs } = await timed(entry, input, options, args.plan, inspect);
  const { result } = outcome;
  const isBrief = args.isReplay === true && !args.verbose;
  const warnings =
    isBrief && !args.json && args.plan === undefined ? shownWarnings(result, terminal) : warningsOf(result);
  if (args.plan !== undefined)
    warnings.unshift(...planWarnings(entry.scenario, { file: args.plan, value: input.plan }, result.input.settings));
  warnings.unshift(...strategyWarnings(entry.scenario, input));
  if (args.validate === "all" && !options.isValidating)
    warnings.push(`--validate all had no effect: ${entry.scenario.name} has no specification.`);
  if (args.json) terminal.out(`${JSON.stringify({ ...result, wallMs, warnings }, null, 2)}\n`);
  else {
    const [label, command] = !args.isReplay
      ? ["replay", "replay"]
      : result.verdict === "failed"
        ? ["shrink", "campaign"]
        : ["all operations", "run"];
    const next = { label, replay: commandFor(command, args.scenario, seed, args) };
    const text = { outcome: leadingWith(outcome), scenario: entry.scenario, next };
    printRun(terminal, { ...text, wallMs, warnings, hasStory: !isBrief, given: Object.keys(input.settings ?? {}) });
  }
  return exitOfVerdict(result.verdict);
}

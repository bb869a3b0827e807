/** One seed of a scenario, run and told: what `run` does, and `replay` where it is given no repro. */
import { triggerWarnings } from "../campaign/choose.ts";
import { printRun, warningsOf } from "./report/run.ts";
import { isValidated } from "../run/validation.ts";
import { exitOfVerdict } from "../runtime/errors.ts";
import { validationMode } from "./arguments.ts";
import { commandFor, type InputArguments, inputOf, oneScenario, timed } from "./input.ts";
import { makeTerminal } from "./terminal.ts";

export type SeedArguments = InputArguments & {
  readonly scenario: string;
  readonly validate?: string | false | undefined;
};

export async function runSeed(args: SeedArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const entry = await oneScenario(args.scenario);
  const seed = args.seed ?? "1";
  const input = inputOf(args, seed);
  const options = {
    isTracing: args.verbose,
    isValidating: isValidated(validationMode(args.validate), entry.scenario, seed),
    mustStrike: args.plan !== undefined,
  };
  const { outcome, wallMs } = await timed(entry, input, options, args.plan);
  const { result } = outcome;
  const warnings = [...triggerWarnings(entry, input.plan, args.plan), ...warningsOf(result)];
  if (args.json) terminal.out(`${JSON.stringify({ ...result, wallMs, warnings }, null, 2)}\n`);
  else printRun(terminal, { outcome, wallMs, warnings, replay: commandFor("replay", args.scenario, seed, args) });
  return exitOfVerdict(result.verdict);
}

/**
 * What commands run: one scenario with a seed, settings and a plan from the command line, and the files that flags
 * name.
 */
import * as fs from "node:fs";
import { type Cataloged, selectScenarios } from "../campaign/catalog.ts";
import { readTextFile } from "../campaign/store/document.ts";
import { demandUniqueKeys, parseJson } from "../runtime/files/json-document.ts";
import { PlanError } from "../nemesis/index.ts";
import { execute } from "../run/execute.ts";
import type { RunOptions } from "../run/run-options.ts";
import type { RunInput, RunOutcome } from "../run/result.ts";
import type { Scenario } from "../run/scenario.ts";
import { SettingError } from "../run/settings.ts";
import { quoted, UsageError } from "../runtime/command/errors.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import { MIB } from "../runtime/files/text-file.ts";
import { pairs, strategyOf } from "./arguments.ts";
import type { Inspect } from "./debug/inspect.ts";
import { interruptible } from "./interruptible.ts";
import { optimizeLate } from "../runtime/processes/spawn.ts";
import { runFlags } from "./repeat-run.ts";
import { toolCommand } from "./tool-command.ts";
import { demandSeed } from "./demand-seed.ts";

/** The flags that say what is run. */
export type InputFlags = {
  readonly seed?: string | undefined;
  readonly set: readonly string[];
  readonly plan?: string | undefined;
  readonly strategy?: string | undefined;
};

/** The flags of a command that executes one run. */
export type InputArguments = InputFlags & {
  readonly json: boolean;
  readonly quiet: boolean;
  readonly verbose: boolean;
  readonly color?: boolean | undefined;
};

/** A plan with the most faults that are allowed takes about a fifth of this. */
const PLAN_BYTES_MAX = 16 * MIB;

/** The plan that a flag names. Throws UsageError. */
export function readJson(file: string): unknown {
  const text = readTextFile(file, PLAN_BYTES_MAX);
  const plan = parseJson(text, file);
  demandUniqueKeys(text, file);
  return plan;
}

export function inputOf({ set, plan, strategy }: InputFlags, seed: string): RunInput {
  demandSeed(seed);
  const drawn = strategyOf({ plan, strategy });
  return { seed, settings: pairs("--set", set), ...drawn, ...(plan === undefined ? {} : { plan: readJson(plan) }) };
}

/** The command line that runs the same input again: `command` is "replay" or "tla validate". */
export function commandFor(command: string, target: string, seed: string, args: InputFlags): string {
  return [toolCommand(), command, shellPath(target), shellFlag("--seed", seed), ...runFlags(args)].join(" ");
}

/** A path of a file that is not a scenario file; a name of a scenario has no such ending. */
export function isReproFile(target: string): boolean {
  return /\.jsonl?$/i.test(target) || (fs.existsSync(target) && !/\.[cm]?[jt]s$/i.test(target));
}

export async function oneScenario(argument: string): Promise<Cataloged> {
  const found = await selectScenarios({ arguments: [argument], isAll: true });
  if (found.length === 1) return found[0]!;
  const names = found.map(({ scenario }) => scenario.name).join(", ");
  const { name, file } = found[0]!.ref;
  const one = shellPath(file === null ? name : `${argument}#${name}`);
  throw new UsageError(
    `${quoted(argument)} names ${found.length} scenarios (${names}); this command takes one, such as ${one}.`,
  );
}

/** Executes the run. Errors of its input are told by the flags, or the file of the plan, that they come from. */
export async function timed(
  { scenario }: Cataloged,
  input: RunInput,
  options: RunOptions,
  planFile?: string,
  inspect?: Inspect,
): Promise<{ outcome: RunOutcome; wallMs: number }> {
  const startMs = performance.now();
  optimizeLate();
  try {
    const run = (each: Scenario, more?: RunOptions): Promise<RunOutcome> =>
      execute(each, input, { ...options, ...more });
    const outcome = await (inspect?.(scenario, run) ?? interruptible(() => run(scenario)));
    return { outcome, wallMs: millisecondsSince(startMs) };
  } catch (error) {
    if (error instanceof SettingError) throw new UsageError(`--set: ${error.message}`);
    if (error instanceof PlanError)
      throw new UsageError(
        planFile === undefined ? error.message : error.message.replace(/^plan\.json/, () => planFile),
      );
    throw error;
  }
}

/** To the microsecond. */
export function millisecondsSince(startMs: number): number {
  return Math.round((performance.now() - startMs) * 1000) / 1000;
}

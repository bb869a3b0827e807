/**
 * Builds the input of a single run (scenario, seed, settings and fault plan) from the command line, and executes that
 * run.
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
import { strategyOf } from "./arguments.ts";
import { pairs } from "../runtime/command/values.ts";
import type { Inspect } from "./debug/inspect.ts";
import { interruptible } from "./interruptible.ts";
import { optimizeLate } from "../runtime/processes/spawn.ts";
import { runFlags } from "./repeat-run.ts";
import { toolCommand } from "./tool-command.ts";
import { demandSeed } from "./demand-seed.ts";

/** The flags that define the input of a single run. */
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

/** Maximum size of a fault plan file. A plan with the maximum number of faults takes about a fifth of this. */
const PLAN_BYTES_MAX = 16 * MIB;

/** Reads and parses the JSON file of a fault plan, as given with `--plan`. Throws UsageError. */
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

/**
 * Returns the command line that runs the same input again. `command` is a subcommand, such as "replay" or "tla
 * validate".
 */
export function commandFor(command: string, target: string, seed: string, args: InputFlags): string {
  return [toolCommand(), command, shellPath(target), shellFlag("--seed", seed), ...runFlags(args)].join(" ");
}

/**
 * True if `target` is taken to be a repro rather than a scenario: it ends in .json or .jsonl, or is an existing path
 * that is not a JavaScript or TypeScript file.
 */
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

/**
 * Executes the run and measures its real time. An invalid setting or plan becomes a UsageError that names `--set` or
 * the plan's file.
 */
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

/** Returns the real time since `startMs`, in milliseconds, rounded to the microsecond. */
export function millisecondsSince(startMs: number): number {
  return Math.round((performance.now() - startMs) * 1000) / 1000;
}

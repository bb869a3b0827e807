/** Converts the arguments of `seedbed live` into the input of its run. */
import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { loadUserFile } from "../../campaign/load-file.ts";
import { suggestion } from "../../nemesis/issue.ts";
import { PlanError } from "../../nemesis/parse-plan.ts";
import { type LiveInput, resolveLiveInput } from "../../run/live/input.ts";
import { parseKinds } from "../../run/live/plan.ts";
import type { LiveTarget } from "../../run/live/target.ts";
import { RATE_MAX, target } from "../../run/live/target-schema.ts";
import { SettingError } from "../../run/settings.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { shellFlag, shellPath } from "../../runtime/text/shell.ts";
import { millisecondsOf, integerOf, pairs } from "../../runtime/command/values.ts";
import { readJson } from "../input.ts";
import { TARGETS } from "../targets/index.ts";
import { toolCommand } from "../tool-command.ts";

export type LiveArguments = {
  readonly [flag in "workload" | "duration" | "rate" | "faults" | "plan" | "seed" | "out"]?: string | undefined;
} & {
  readonly target: string;
  readonly set: readonly string[];
  readonly json: boolean;
  readonly quiet: boolean;
  readonly color?: boolean | undefined;
};

/**
 * Loads the target and resolves the run's input from the flags. Throws UsageError, or ScenarioError if one of the
 * target's functions throws.
 */
export async function liveInputOf(args: LiveArguments): Promise<LiveInput> {
  if (args.plan !== undefined && args.faults !== undefined)
    throw new UsageError("--faults selects the kinds of a generated plan, so it cannot be combined with --plan.");
  const request = {
    seed: args.seed ?? randomBytes(4).toString("hex"),
    workload: args.workload,
    settings: pairs("--set", args.set),
    durationUs: args.duration === undefined ? undefined : millisecondsOf("--duration", args.duration) * 1000,
    rate: args.rate === undefined ? undefined : integerOf("--rate", args.rate, 1),
    kinds: args.faults === undefined ? undefined : parseKinds(args.faults),
    plan: args.plan === undefined ? undefined : { json: readJson(args.plan), source: args.plan },
  };
  if ((request.rate ?? 0) > RATE_MAX) throw new UsageError(`--rate: ${request.rate} is above ${RATE_MAX}.`);
  try {
    return resolveLiveInput(await loadTarget(args.target), request);
  } catch (error) {
    if (error instanceof SettingError) throw new UsageError(`--set: ${error.message}`);
    throw error instanceof PlanError ? new UsageError(error.message) : error;
  }
}

async function loadTarget(name: string): Promise<LiveTarget> {
  if (Object.hasOwn(TARGETS, name)) return TARGETS[name]!();
  if (fs.statSync(name, { throwIfNoEntry: false })?.isFile() !== true) {
    const next = suggestion(name, Object.keys(TARGETS), "Built-in targets");
    throw new UsageError(`${quoted(name)} is neither a built-in target nor a file. ${next}`);
  }
  const exported = (await loadUserFile(name))["default"];
  // A module that was compiled to CommonJS has its default export nested in another `default` property.
  const definition = (exported as { readonly default?: unknown } | undefined)?.default ?? exported;
  if (definition === undefined)
    throw new UsageError(`${name} has no default export. Write: export default target({ … }) (docs/services/live.md).`);
  try {
    return target(definition as LiveTarget);
  } catch (error) {
    throw error instanceof TypeError ? new UsageError(`${name}: ${error.message}`) : error;
  }
}

/** Returns the `seedbed live` command that runs the same operations and fault plan again. */
export function commandAgain(args: LiveArguments, input: LiveInput, planFile: string): string {
  const { workload, seed, durationUs } = input;
  const time = durationUs % 1_000_000 === 0 ? `${durationUs / 1_000_000}s` : `${durationUs / 1000}ms`;
  return [
    `${toolCommand()} live ${shellPath(args.target)} --workload ${workload} ${shellFlag("--seed", seed)} --duration ${time}`,
    ...(args.rate === undefined ? [] : [`--rate ${input.rate}`]),
    ...args.set.map((pair) => shellFlag("--set", pair)),
    shellFlag("--plan", planFile),
  ].join(" ");
}

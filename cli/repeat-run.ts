/**
 * Builds the command that repeats a run without a repro. A run has none if its worker was killed, or if the campaign
 * had already stored enough repros.
 */
import { SCENARIO_FILE } from "../campaign/catalog.ts";
import { POSTGRES_ENGINE } from "../runtime/engine/default-postgres.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import type { Terminal } from "./report/reporters.ts";
import { baseOf, type Named } from "../campaign/runs/run-name.ts";

/** The flags that change the run that a seed produces. */
type RunFlags = {
  readonly set?: readonly string[] | undefined;
  readonly plan?: string | undefined;
  readonly strategy?: string | undefined;
  readonly validate?: string | false | undefined;
};

export type CampaignFlags = RunFlags & {
  readonly scenarios?: readonly string[] | undefined;
  readonly seeds?: string | undefined;
  readonly baseline?: string | undefined;
  readonly grep?: string | undefined;
  readonly nemesis?: string | undefined;
  readonly all?: boolean | undefined;
  readonly monitors?: boolean | undefined;
  readonly designRules?: boolean | undefined;
};

export function runFlags({ set = [], plan, strategy, validate }: RunFlags): string[] {
  return [
    ...set.map((pair) => shellFlag("--set", pair)),
    ...flag("--plan", plan),
    ...flag("--strategy", strategy),
    ...(validate === false ? ["--no-validate"] : flag("--validate", validate)),
  ];
}

/**
 * Returns a terminal whose `replayCommand` includes the campaign's flags, so that it can repeat a run that has no
 * repro. `engineOf` returns the Postgres engine that a scenario's runs used by default. The command selects it with
 * `--set`.
 */
export function campaignTerminal(
  terminal: Terminal,
  flags: CampaignFlags,
  engineOf: (scenario: string) => string | undefined,
): Terminal {
  const flagsOf = (name: string): CampaignFlags => {
    const engine = engineOf(name);
    if (engine === undefined) return flags;
    return { ...flags, set: [...new Set([...(flags.set ?? []), `${POSTGRES_ENGINE}=${engine}`])] };
  };
  return {
    ...terminal,
    replayCommand: (repro, name, seed, origin) =>
      repro === null
        ? terminal.command(wordsOf(flagsOf(name), name, { seed, origin }).join(" "))
        : terminal.replayCommand(repro, name, seed),
  };
}

function wordsOf(flags: CampaignFlags, name: string, { seed, origin }: Named): string[] {
  const { scenarios = [], nemesis, seeds, all, monitors } = flags;
  const campaignOnly = [...flag("--nemesis", nemesis), ...(monitors === false ? ["--no-monitors"] : [])];
  if (flags.designRules !== undefined) campaignOnly.push(flags.designRules ? "--design-rules" : "--no-design-rules");
  const campaign = ["campaign", ...scenarios.map(shellPath), ...(all === true ? ["--all"] : []), ...campaignOnly];
  const base = baseOf({ seed, origin });
  if (origin === "baseline") campaign.push(...flag("--baseline", flags.baseline));
  if (base !== undefined || origin === "baseline")
    return [
      ...campaign,
      ...flag("--grep", flags.grep),
      ...flag("--base", base),
      ...flag("--seeds", seeds),
      ...runFlags(flags),
    ];
  const run = [shellFlag("--seed", seed), ...runFlags(flags)];
  const [file] = scenarios.flatMap((each) => SCENARIO_FILE.exec(each)?.[1] ?? []);
  if (campaignOnly.length > 0 || (file !== undefined && scenarios.length > 1))
    return [...campaign, shellFlag("--grep", `^${name}$`), ...run];
  return ["replay", shellPath(file === undefined ? name : `${file}#${name}`), ...run];
}

function flag(name: string, value: string | undefined): string[] {
  return value === undefined ? [] : [shellFlag(name, value)];
}

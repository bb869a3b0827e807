/** `seedbed list`: scenarios with their settings and faults, fault kinds, checkers. */
import { listLines } from "../report/list.ts";
import { listParts } from "../report/list-parts.ts";
import { LISTED } from "../../scenarios/index.ts";
import { makeTerminal } from "../terminal.ts";

export type ListArguments = { readonly json: boolean; readonly color?: boolean | undefined };

export async function listCommand(args: ListArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const parts = await listParts();
  if (args.json) {
    terminal.out(`${JSON.stringify({ scenarios: await scenarios(), ...parts }, null, 2)}\n`);
    return 0;
  }
  for (const line of listLines({ scenarios: LISTED, ...parts }, terminal.style)) terminal.out(`${line}\n`);
  return 0;
}

/** With all that only the scenarios themselves know. */
async function scenarios(): Promise<readonly unknown[]> {
  const { loadAll } = await import("../../scenarios/index.ts");
  const { settingsSpec } = await import("../../run/settings.ts");
  return (await loadAll()).map((scenario) => ({
    name: scenario.name,
    title: scenario.title,
    default: scenario.default !== false,
    settings: settingsSpec(scenario),
    faults: scenario.faults.kinds,
    checks: scenario.checks.map(({ name }) => name),
  }));
}

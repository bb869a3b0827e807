/** `seedbed list`: lists the scenarios with their settings and faults, the fault kinds and the checkers. */
import { listLines } from "../report/list.ts";
import { listParts } from "../report/list-parts.ts";
import { BASIC_TESTS, LISTED } from "../../scenarios/index.ts";
import { makeTerminal } from "../terminal.ts";

export type ListArguments = {
  readonly scenarios?: readonly string[];
  readonly verbose?: boolean;
  readonly json: boolean;
  readonly color?: boolean | undefined;
};

export async function listCommand(args: ListArguments): Promise<number> {
  const terminal = makeTerminal(args);
  const { scenarios: names = [] } = args;
  if (names.length > 0) {
    await (await import("./describe.ts")).printScenarios(names, terminal, args.json);
    return 0;
  }
  const parts = await listParts();
  if (args.json) {
    terminal.out(`${JSON.stringify({ scenarios: await scenarios(), ...parts }, null, 2)}\n`);
    return 0;
  }
  for (const line of listLines({ scenarios: [...LISTED, ...BASIC_TESTS], ...parts }, terminal.style))
    terminal.out(`${line}\n`);
  if (terminal.isVerbose)
    terminal.out(`${(await import("../report/scenario.ts")).faultKindLines(terminal).join("\n")}\n`);
  terminal.out(`For a scenario's hosts, targets, settings and checks: ${terminal.command("list kv")}\n`);
  return 0;
}

/**
 * Returns the built-in scenarios for `--json`. It loads each one, since only a loaded scenario has its settings, faults
 * and checks.
 */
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

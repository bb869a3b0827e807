/** `seedbed list NAME`: prints what a user must know about a scenario to run it and to write a fault plan for it. */
import * as path from "node:path";
import { selectScenarios } from "../../campaign/catalog.ts";
import { describeScenario, type ScenarioDescription } from "../../campaign/describe.ts";
import { shellPath } from "../../runtime/text/shell.ts";
import type { Terminal } from "../report/reporters.ts";
import { scenarioLines } from "../report/scenario.ts";

export async function printScenarios(names: readonly string[], terminal: Terminal, isJson: boolean): Promise<void> {
  const selected = await selectScenarios({ arguments: names, isAll: true });
  const scenarios: ScenarioDescription[] = [];
  for (const { scenario } of selected) scenarios.push(await describeScenario(scenario));
  const texts = selected.map(({ ref: { name, file } }, i) => {
    const target = shellPath(file === null ? name : `${path.relative(process.cwd(), file)}#${name}`);
    return [
      ...scenarioLines(scenarios[i]!, terminal),
      `next: ${terminal.command(`campaign ${target} --seeds 10`)}`,
    ].join("\n");
  });
  terminal.out(`${isJson ? JSON.stringify({ scenarios }, null, 2) : texts.join("\n\n")}\n`);
}

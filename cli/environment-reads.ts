/** Compares the environment variables of a replay with those that the recorded run read. */
import { loadScenario, type ScenarioRef } from "../campaign/catalog.ts";
import type { Repro } from "../campaign/failures/repro.ts";
import { recordVariableReads, variablesOf } from "../campaign/variable-reads.ts";
import { escapeControls } from "../runtime/text/printable.ts";
import { forgetUserFiles } from "../runtime/user-code/reload.ts";
import type { Scenario } from "../run/scenario.ts";

/** Returns a sentence for each variable that was set at the recording and is not set now, or the reverse. */
export function changedVariables({ variables = {} }: Repro): string[] {
  return Object.entries(variablesOf(Object.keys(variables))).flatMap(([name, isSet]) => {
    if (isSet === variables[name]) return [];
    const change = isSet
      ? "was not set at the recording, and is set now"
      : "was set at the recording, and is not set now";
    return `the environment variable ${escapeControls(name)} ${change}`;
  });
}

/** Returns the names of the variables that were set at the recording. Their values may have changed since then. */
export function setVariables({ variables = {} }: Repro): string[] {
  return Object.keys(variables).filter((name) => variables[name]);
}

/**
 * Returns the names of the environment variables that the user's code reads, for a repro that does not record them. It
 * reloads the scenario and repeats the run with `run`.
 */
export async function variablesReadBy(
  ref: ScenarioRef,
  run: (scenario: Scenario) => Promise<unknown>,
): Promise<string[]> {
  const names = new Set<string>();
  const stop = recordVariableReads(names);
  try {
    forgetUserFiles();
    await run(await loadScenario(ref));
  } finally {
    stop();
  }
  return [...names].sort();
}

/** Prints the main settings of a run, and then its operations, faults and program output in order of time. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { describeRecord } from "../../explain/trace/describe.ts";
import type { RunOutcome } from "../../run/result.ts";
import type { Scenario } from "../../run/scenario.ts";
import { COMMON_SETTINGS, type SettingsSpec } from "../../run/settings.ts";
import { clientsIn } from "../../run/clients/client-names.ts";
import { namedFaults } from "./named-faults.ts";
import type { Terminal } from "./reporters.ts";

type Line = { readonly timeUs: number; readonly text: string };

const MAIN_SETTINGS: readonly string[] = ["nodes", "clients", "chaosUs", "latencyUs"];
/** If a scenario declares at most this many settings of its own, all of them are shown. */
const OWN_SETTINGS_MAX = 6;

/** Prints a run's main settings, operations, faults and output. The settings named in `given` are always printed. */
export function printStory(
  terminal: Terminal,
  outcome: RunOutcome,
  scenario: Scenario,
  given: readonly string[] = [],
): void {
  const { result, history, prints, faultWindows } = outcome;
  // Skip this for a service's episodes unless verbose, because hundreds of episodes would print the same lines.
  if (result.episodes !== undefined && !terminal.isVerbose) return;
  const all = Object.entries(result.input.settings);
  const shown = all.filter(
    ([name, value]) => terminal.isVerbose || given.includes(name) || matters(name, value, scenario.settings ?? {}),
  );
  const more = shown.length === all.length ? "" : ` (--verbose shows ${all.length - shown.length} more)`;
  terminal.out(`settings ${shown.map(([name, value]) => `${name}=${value}`).join(" ")}${more}\n`);
  const lines: Line[] = [
    ...namedFaults(faultWindows, result.input.plan).flatMap(({ text, name, startUs, endUs }) => [
      { timeUs: startUs, text: terminal.style.yellow(name === undefined ? `fault ${text}` : text) },
      ...(endUs === startUs ? [] : [{ timeUs: endUs, text: terminal.style.yellow(`heal ${text}`) }]),
    ]),
    ...prints.map(({ timeUs, host, stream, text }) => ({
      timeUs,
      text: `${host ?? "the scenario"} ${stream === "stdout" ? "prints" : "prints (stderr)"}: ${text}`,
    })),
    ...operationLines(history, clientsIn(scenario, result)),
  ];
  lines.sort((x, y) => x.timeUs - y.timeUs);
  for (const { timeUs, text } of lines) terminal.out(`${(timeUs / 1000).toFixed(3).padStart(12)} ms  ${text}\n`);
}

/**
 * True if a setting is worth printing: it gives the run's size or timing, or explains why the run has no faults or
 * keeps nodes down. A setting that the scenario itself declares is printed if there are few of them, or if it has
 * `isCovered` and is not false.
 */
function matters(name: string, value: unknown, declared: SettingsSpec): boolean {
  if (name in COMMON_SETTINGS)
    return MAIN_SETTINGS.includes(name) || (name === "healing" && value === "core") || (name === "hasFaults" && !value);
  const own = Object.keys(declared).filter((each) => !(each in COMMON_SETTINGS));
  const setting = declared[name];
  if (setting === undefined) return false;
  return (
    own.length <= OWN_SETTINGS_MAX || (setting.kind !== "integer" && setting.isCovered === true && value !== false)
  );
}

/** Returns a line for each operation, in the same wording as the steps of an explanation. */
function operationLines(history: readonly HistoryEvent[], clients: ReturnType<typeof clientsIn>): Line[] {
  const open = new Map<number, HistoryEvent>();
  return history.map((entry) => {
    const { type, process, timeUs, value, result } = entry;
    if (type === "invoke") open.set(process, entry);
    // A completion may have null or its result in place of the argument, so take the argument from the invocation.
    const argument = value === null || result !== undefined ? (open.get(process)?.value ?? null) : value;
    const record = {
      event: 0,
      cause: 0,
      timeUs,
      host: null,
      action: `client.${type}`,
      data: { ...entry, value: argument },
    };
    return { timeUs, text: `${clients.get(process) ?? `process ${process}`} ${describeRecord(record, Infinity)}` };
  });
}

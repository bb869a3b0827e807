/** The lines of a campaign's summary about runs without a verdict. */
import type { ChalkInstance } from "chalk";
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import { ENTRY_PROPERTY } from "../../campaign/corpus/report.ts";
import { NOTE, UNSUPPORTED_PROPERTY } from "../../run/verdict/denials.ts";
import { counted } from "./style.ts";
import { type Origin, runLabel } from "../../campaign/runs/run-name.ts";

const UNKNOWNS_SHOWN_MAX = 5;
const REASON_WIDTH_MAX = 300;
/** The properties whose reason for an unknown verdict has advice after its first line. */
const ADVISED = [UNSUPPORTED_PROPERTY, "bounded", "endless-loop", "shared-built-in", "linearizable"];

/**
 * Returns the lines that give each distinct reason for a scenario's unknown runs, with a command that replays an
 * example.
 */
export function unknownLines(
  { name, unknowns: all }: ScenarioReport,
  style: ChalkInstance,
  replayCommand: (repro: string | null, scenario: string, seed: string, origin?: Origin) => string,
): string[] {
  // Skip corpus entries that cannot run, because the summary reports them in a separate line.
  const unknowns = all.filter(({ property }) => property !== ENTRY_PROPERTY);
  const lines = unknowns
    .slice(0, UNKNOWNS_SHOWN_MAX)
    .flatMap(({ property, reason, wasRefused, runs, repro, ...run }) => {
      const [first = "", ...rest] = reason.split("\n");
      const isAdvised = wasRefused ?? ADVISED.includes(property);
      const advice = rest.filter((line) => (isAdvised && line !== "") || line.startsWith(NOTE));
      const cut = first.length > REASON_WIDTH_MAX ? `${first.slice(0, REASON_WIDTH_MAX - 1)}…` : first;
      return [
        style.yellow(`unknown: ${counted(runs, "run")} of ${name}: ${property}: ${cut}`),
        ...advice.map((line) => `  ${line}`),
        `  first ${runLabel(run)}: ${replayCommand(repro, name, run.seed, run.origin)}`,
      ];
    });
  const more = unknowns.length - UNKNOWNS_SHOWN_MAX;
  return more > 0 ? [...lines, `  and ${more} more reasons, in report.json`] : lines;
}

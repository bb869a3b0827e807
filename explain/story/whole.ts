/**
 * Prints a whole run as searchable text: one line for each step, with its contents, its parent event and its operation.
 */
import { grouped } from "../../runtime/text/numbers.ts";
import { recordsOf } from "../../sim/trace-records.ts";
import type { Recording } from "../reruns/recording.ts";
import { describeRecord, detailsText } from "../trace/describe.ts";
import { linksOf } from "./lines/calls.ts";
import { following } from "./selection/follow.ts";
import { type Line, lineAt } from "./lines/line.ts";
import { agreedLines, linesOf } from "./lines/lines.ts";
import { withRepeats } from "./lines/merge.ts";
import { stepOf } from "./selection/pipeline.ts";
import { withSources } from "./lines/sources.ts";
import { ms, WHOLE_MAX } from "./lines/words.ts";

/**
 * Maximum number of lines printed. For a longer run, a tenth of them are taken from the start and the rest from the
 * end.
 */
const LINES_MAX = 20_000;

export const COLUMNS = "time, event, the earlier event that caused it, the operation that caused it, step";

/**
 * Returns a line for each step of the run. If `words` are given, returns only the steps related to one of them
 * (selection/follow.ts), which may be none.
 */
export function wholeStory(recording: Recording, words: readonly string[] = []): string[] {
  const { outcome } = recording;
  const { trace } = outcome;
  const others = recordsOf(trace, "nemesis.strike", "nemesis.heal", "nemesis.script", "property.violated").map(
    (record) => {
      const { details } = record.action === "property.violated" ? record.data : {};
      const more = details ? `: ${detailsText(details)}` : "";
      return lineAt(trace, record.at, "fault", `${record.host ?? "nemesis"} ${describeRecord(record)}${more}`);
    },
  );
  const own = linesOf(recording, { values: words, isWhole: true, compared: [] });
  const all = [...own, ...agreedLines(recording), ...others].sort((x, y) => x.at - y.at || x.timeUs - y.timeUs);
  const links = linksOf(outcome, all);
  const followed = new Set(words.flatMap((word) => following(word, all, links, (line) => line.words(WHOLE_MAX))));
  const faults = others.map(({ at }) => at);
  const isApart = (line: Line): boolean => line.sort === "fault" || line.sort === "operation";
  // Append the operation's name, so that steps are merged as repeats only if the same operation (or none) caused them.
  const chosen = all
    .filter((line) => words.length === 0 || followed.has(line))
    .map((line) => ({ ...line, data: `${line.data} ${links.callOf(line)?.name}` }));
  const lines = withRepeats(chosen, faults, isApart);
  const left = Math.max(0, lines.length - LINES_MAX);
  const shown = lines.toSpliced(LINES_MAX / 10, left);
  const steps = withSources(
    shown.map((line) => stepOf(line, trace, "", WHOLE_MAX)),
    recording,
    true,
  );
  const width = `<#${outcome.result.events}`.length;
  const texts = shown.map((line, i) => {
    const { text, step } = steps[i]!;
    const call = links.callOf(line);
    const parent = links.parentOf(line);
    const entry = line.sort === "operation" ? call?.entries[Number(line.at !== call.from)] : undefined;
    const columns = [
      ms(line.timeUs).padStart(13),
      `#${line.event}`.padEnd(width - 1),
      (parent === undefined ? "-" : `<#${parent}`).padEnd(width),
      (call?.name ?? "-").padEnd(`op${links.calls.length}`.length),
      `${text.replace(/\s+/g, " ")}${entry === undefined ? "" : ` (entry ${entry})`}`,
    ];
    return [...columns, ...(step?.source ? [`at ${step.source}`] : [])].join("  ");
  });
  return left === 0 ? texts : texts.toSpliced(LINES_MAX / 10, 0, `… ${grouped(left)} steps are left out here`);
}

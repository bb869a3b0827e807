/** Finds the lines that an explanation always shows, by applying the selection rules in rules.ts. */
import { typed } from "../../../sim/trace-records.ts";
import type { CausalTrace } from "../../trace/causes.ts";
import type { Focus } from "../focus/focus.ts";
import type { FaultLine } from "../lines/fault-lines.ts";
import type { Line } from "../lines/line.ts";
import { folded, withEchoes } from "../lines/merge.ts";
import { messageLines } from "../lines/message-lines.ts";
import { STEPS_MAX } from "../lines/words.ts";
import { groupedBy } from "../state/schemas.ts";
import { latenessOf } from "./deciding.ts";
import type { Failure } from "./pipeline.ts";
import { type Case, type Found, type Merging, RULES, type Rule } from "./rules.ts";
import { trailsOf } from "./trails.ts";
import { isInEventOf, linesBefore, rejectedLine, violationAmong } from "./violation-line.ts";

export type RequiredLines = {
  /** All lines that may be shown, in the order of the run. */
  readonly lines: readonly Line[];
  /** The lines that are always shown, each with its label. An empty string means no label. */
  readonly required: ReadonlyMap<Line, string>;
  /**
   * The required lines that are shown however long the explanation gets. choose.ts fills the remaining room with lines
   * that caused these, or are near them.
   */
  readonly anchors: readonly Line[];
  /** What the failure is about, extended by the objects of the sentence that a monitor rejected. */
  readonly focus: Focus;
  /** How many optional lines choose.ts may add. */
  readonly room: number;
  /**
   * True if the scenario's sentences identified the wrong steps and their causes, so that further lines would only
   * distract.
   */
  readonly isEnough: boolean;
};

/** Maximum number of steps flagged as wrong that are shown. One wrong step may be harmless until a second occurs. */
const FLAWS_MAX = 2;
/**
 * Steps are first chosen by the selection rules that have no `least`, whose lines are all shown. The explanation may
 * have at least this many further steps, as long as the total stays within `TOTAL_MAX`.
 */
const ROOM_MIN = 14;
const TOTAL_MAX = 35;
/** The number of steps reserved for the optional lines of choose.ts. A rule may use them only to reach its `least`. */
const RANKED_MIN = 6;

export function requiredIn(
  all: readonly Line[],
  faults: readonly FaultLine[],
  stated: Focus,
  failure: Failure,
  causal: CausalTrace,
  isNarrated: boolean,
): RequiredLines {
  const failed = caseOf(all, faults, stated, failure, causal, isNarrated);
  const { before, focus, last, violation, flaws } = failed;
  const marks = new Map<Line, string>();
  const merging = new Map<Line, Merging>();
  const add = (found: Found, rule: Rule): void => {
    const [line, mark = ""] = Array.isArray(found) ? found : [found];
    if (line === undefined) return;
    marks.set(line, [...new Set([...(marks.get(line)?.split(", ") ?? []), mark])].filter(Boolean).join(", "));
    // Several rules may select the same line. If their `merging` differs, the line is not merged with similar lines.
    const allowed = failure.hasAllSteps ? "none" : (rule.merging ?? "none");
    merging.set(line, (merging.get(line) ?? allowed) === allowed ? allowed : "none");
  };
  const stepsSoFar = (): Map<Line, string> => merged(marks, merging, (line) => latenessOf(line, focus));
  const rules = RULES.filter(({ applies }) => applies?.(failed) ?? true);
  for (const rule of rules.filter(({ least }) => least === undefined))
    for (const found of rule.lines(failed, [...marks.keys()])) add(found, rule);
  const places = new Set([...marks.keys()].map(({ at }) => at));
  const fixed = stepsSoFar().size;
  const stepsMax =
    flaws.length > 0
      ? fixed
      : Math.max(STEPS_MAX, Math.min(fixed + ROOM_MIN, TOTAL_MAX)) - (failure.loop?.round.length ?? 0);
  for (const rule of rules.filter(({ least }) => least !== undefined)) {
    const { size } = stepsSoFar();
    const limit = Math.max(size + rule.least!, stepsMax - RANKED_MIN);
    for (const found of rule.lines(failed, [...marks.keys()])) {
      const [line] = Array.isArray(found) ? found : [found];
      const isNew = line !== undefined && !marks.has(line);
      add(found, rule);
      if (isNew && stepsSoFar().size > limit) marks.delete(line);
    }
  }
  const required = stepsSoFar();
  const room = Math.max(0, stepsMax - required.size);

  // choose.ts picks further steps from the optional lines. Exclude lines with `sort: "file"` but no `file`, which show
  // that a file call starts, or that a journal writes a snapshot. Such lines explain little, so they are shown only if
  // a rule selects them.
  const isOptional = (line: Line): boolean => !marks.has(line) && (line.sort !== "file" || line.file !== undefined);
  const rest = before.filter((line) => required.has(line) || isOptional(line));
  const isLater = (line: Line): boolean => line.event > (last?.event ?? Infinity);
  const isLast = (line: Line): number => (line === violation && line.at === failure.end ? 1 : isLater(line) ? 2 : 0);
  const lines = [...new Set([...rest, ...required.keys()])];
  lines.sort((x, y) => isLast(x) - isLast(y) || x.timeUs - y.timeUs || x.at - y.at);
  const anchors = [...required.keys()].filter(({ at }) => places.has(at));
  return { lines, required, anchors, focus, room, isEnough: flaws.length > 0 };
}

function caseOf(
  all: readonly Line[],
  faults: readonly FaultLine[],
  stated: Focus,
  failure: Failure,
  causal: CausalTrace,
  isNarrated: boolean,
): Case {
  const { recording, end, findings } = failure;
  const trace = typed(recording.outcome.trace);
  const last = trace[end ?? -1];
  const before = linesBefore(all, faults, stated, failure);
  const own = before.filter((line) => isInEventOf(last, line));
  const rejected = isNarrated ? rejectedLine(own, stated, failure) : undefined;
  const flaws = before.filter(({ sentence }) => sentence?.isWrong).slice(0, FLAWS_MAX);
  const { violation, focus } = violationAmong(all, before, rejected, stated, failure, causal);
  // If the scenario describes its steps in its own sentences, messages have no lines yet. Some rules need them.
  const traffic = isNarrated ? [...before, ...messageLines(recording, focus)] : before;
  const isOpen = flaws.length === 0 && findings === undefined;
  const trails = isOpen ? trailsOf(before, focus, causal) : [];
  const lines = { all, before, traffic, faults, violation, rejected, flaws, trails };
  return { ...failure, ...lines, trace, causal, last, focus, isNarrated, isOpen };
}

/** Returns the lines that are always shown, with their labels. Similar lines are merged as `merging` allows. */
function merged(
  marks: ReadonlyMap<Line, string>,
  merging: ReadonlyMap<Line, Merging>,
  latenessOf: (line: Line) => string,
): Map<Line, string> {
  const linesWith = (wanted: Merging): Line[] =>
    [...marks.keys()].filter((line) => merging.get(line) === wanted).sort((x, y) => x.at - y.at);
  const required = new Map([...marks].filter(([line]) => merging.get(line) === "none"));
  for (const [mark, lines] of groupedBy(linesWith("hosts"), (line) => marks.get(line)!))
    for (const line of withEchoes(lines, () => false)) required.set(line, mark);
  for (const [mark, lines] of groupedBy(linesWith("series"), (line) => marks.get(line)!))
    for (const line of folded(lines, STEPS_MAX - required.size, latenessOf)) required.set(line, mark);
  return required;
}

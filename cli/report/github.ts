/**
 * Formats a campaign for GitHub Actions: annotations on the commit, and the job summary.
 *
 * GitHub keeps the first 10 errors, 10 warnings and 10 notices of a step, and 4096 characters of each; it silently drops
 * the rest. It drops a summary above 1 MiB entirely. An annotation therefore represents a kind of failure rather than a
 * run, and the last annotation says how many more there are.
 */
import type { CampaignReport } from "../../campaign/summary/campaign-report.ts";
import type { ScenarioPlace } from "../../campaign/scenario-place.ts";
import { controlText } from "../../campaign/failures/control-findings.ts";
import { printable } from "../../runtime/text/printable.ts";
import { changedLines } from "./code-coverage.ts";
import { corpusConcerns, corpusLine } from "./corpus.ts";
import { costLines, costTable, limitText } from "./costs.ts";
import { baselineLines, failureKinds, remarksOf, shareText } from "./kinds.ts";
import { counted, grouped } from "./style.ts";
import { notRunLines, skippedLines } from "./not-run.ts";
import { unreachedLines } from "./statistics.ts";
import { countsLine } from "./verdict.ts";
import { gapRemarks } from "./untested.ts";
import { runLabel } from "../../campaign/runs/run-name.ts";

export type GithubTextOptions = {
  /** Turns a subcommand into the full command that the user should type, such as "list" into "npx seedbed list". */
  readonly command: (words: string) => string;
  /** Returns the file and line at which a scenario is defined in the repository, or null for a built-in scenario. */
  readonly placeOf: (scenario: string) => ScenarioPlace | null;
  /** Converts a path that is relative to the working directory to one that is relative to the repository's root. */
  readonly pathOf: (file: string) => string;
  /** Returns the full text of the shrunk failure for a repro, or null if it is not available. */
  readonly smallestOf: (repro: string | null) => readonly string[] | null;
  readonly replayCommand: (repro: string | null, scenario: string, seed: string) => string;
};

export const ANNOTATIONS_MAX = 10;
export const MESSAGE_MAX = 4096;
export const SUMMARY_BYTES_MAX: number = 1024 * 1024;
const UNKNOWNS_SHOWN_MAX = 5;
const KINDS_SHOWN_MAX = 50;
const COSTS_SHOWN_MAX = 300;
const REASON_MAX = 300;

/**
 * The content of one annotation or summary section, usually a kind of failure. `place` is null if it refers to no file.
 */
type Finding = {
  readonly title: string;
  readonly lines: readonly string[];
  readonly place: ScenarioPlace | null;
};

/**
 * Returns the annotations as GitHub workflow commands, one per line. They follow the report's order, which does not
 * depend on the number of workers.
 */
export function githubAnnotations(report: CampaignReport, options: GithubTextOptions): string[] {
  const warnings = concernsOf(report, options).map((text) => finding("seedbed", text));
  return [
    ...annotations("error", errorsOf(report, options)),
    ...annotations("warning", warnings),
    ...annotations("notice", unexecutedOf(report, options)),
  ];
}

/** Returns the changed lines that no run executed, and then those with a branch that none took. */
function unexecutedOf({ changed }: CampaignReport, { pathOf }: GithubTextOptions): Finding[] {
  const at = (file: string, line: number, text: string): Finding => ({
    ...finding("seedbed: untested change", text),
    place: { file: pathOf(file), line },
  });
  const { files = [] } = changed ?? {};
  return [
    ...files.flatMap(({ file, uncoveredLines }) =>
      uncoveredLines.map(([first, last]) =>
        at(file, first, `No run executed ${first === last ? "this line" : `lines ${first} to ${last}`}.`),
      ),
    ),
    ...files.flatMap(({ file, partialLines }) =>
      partialLines.map((line) => at(file, line, "This line has a branch that no run took.")),
    ),
  ];
}

function errorsOf(report: CampaignReport, options: GithubTextOptions): Finding[] {
  const { differed } = report.determinism;
  const overLimit = limitText(report);
  return [
    ...(differed === 0
      ? []
      : [
          finding(
            "nondeterminism",
            `${counted(differed, "run")} differed when repeated (docs/simulation/determinism.md)`,
          ),
        ]),
    ...findingsOf(report, options),
    ...(overLimit === null ? [] : [{ title: overLimit, lines: costLines(report), place: null }]),
  ];
}

/**
 * Returns the job summary in Markdown: a table of scenarios, what was left untested, and each kind of failure with its
 * smallest run and replay command.
 */
export function githubSummary(report: CampaignReport, options: GithubTextOptions): string {
  const shown = report.scenarios.filter(({ runs, corpusRuns }) => runs + corpusRuns > 0);
  const rows = shown.map(({ name, runs, corpusRuns, failed, unknown, events }) =>
    [name, ...[runs + corpusRuns, failed, unknown, events].map(grouped)].join(" | "),
  );
  const head = [
    `## Seedbed: ${report.determinism.differed > 0 ? "nondeterminism" : report.verdict}`,
    plainMarkdown(countsLine(report)),
    ["| scenario | runs | failed | unknown | events |", "| --- | --: | --: | --: | --: |", ...rows.map(tableRow)].join(
      "\n",
    ),
    ...kindRows(report, options),
    ...[...corpusLine(report), ...baselineLines(report), ...costLines(report), ...concernsOf(report, options)].map(
      (text) => `- ${plainMarkdown(text.trim())}`,
    ),
    ...(report.changed === undefined ? [] : [fenced(changedLines(report.changed, false))]),
    ...costRows(report),
  ];
  const findings = errorsOf(report, options).map(
    ({ title, lines }) => `### ${plainMarkdown(title)}\n\n${fenced(lines)}`,
  );
  return withinBytes(head, findings);
}

function findingsOf(report: CampaignReport, { placeOf, smallestOf, replayCommand }: GithubTextOptions): Finding[] {
  return failureKinds(report)
    .filter(({ known }) => known === undefined)
    .map(({ scenario, kind, count, share, status, seed, isCorpus, origin, reason, repro, failures }) => {
      const smallest = [{ repro }, ...failures].map((each) => smallestOf(each.repro)).find((lines) => lines !== null);
      const asFound = [runLabel({ seed, isCorpus, origin }), ...reason.split("\n")];
      return {
        title: `${scenario}: ${kind} (${counted(count, "run")}, ${shareText(share)}${status === undefined ? "" : `, ${status}`})`,
        lines: smallest ?? [...asFound, `replay: ${replayCommand(repro, scenario, seed)}`],
        place: placeOf(scenario),
      };
    });
}

function kindRows(report: CampaignReport, { replayCommand }: GithubTextOptions): string[] {
  const rows = failureKinds(report)
    .slice(0, KINDS_SHOWN_MAX)
    .map((each) => {
      const { scenario, kind, count, share, repro, seed } = each;
      const cells = [scenario, kind, grouped(count), shareText(share), remarksOf(each).join(", ")];
      return tableRow([...cells, replayCommand(repro, scenario, seed)].map(plainMarkdown).join(" | "));
    });
  const head = [
    "| scenario | kind of failure | runs | share | status | replay |",
    "| --- | --- | --: | --: | --- | --- |",
  ];
  return rows.length === 0 ? [] : [[...head, ...rows].join("\n")];
}

/** Returns the table of costs as a collapsible section, which is initially open only if a cost has changed. */
function costRows({ costs }: CampaignReport): string[] {
  if (costs?.rows[0] === undefined) return [];
  const [head = "", ...rows] = costTable(costs).map(({ cells }) => cells.map(plainMarkdown).join(" | "));
  const table = [head, "--- | --- | --: | --: | --: | --: | ---", ...rows.slice(0, COSTS_SHOWN_MAX)].map(tableRow);
  const title = `${table.length - 2} of ${counted(rows.length, "cost")}`;
  return [
    `<details${costs.rows[0].change || costs.outliers?.[0]?.change ? " open" : ""}><summary>${title}</summary>`,
    table.join("\n"),
    "</details>",
  ];
}

/**
 * Returns the warnings that a passing job would otherwise hide, such as unknown verdicts, skipped runs and what was
 * left untested.
 */
function concernsOf(report: CampaignReport, { command }: GithubTextOptions): string[] {
  const unknowns = report.scenarios.flatMap(({ name, unknowns: reasons }) => [
    ...reasons
      .slice(0, UNKNOWNS_SHOWN_MAX)
      .map(
        ({ property, reason, runs }) => `unknown: ${counted(runs, "run")} of ${name}: ${property}: ${short(reason)}`,
      ),
    ...(reasons.length <= UNKNOWNS_SHOWN_MAX
      ? []
      : [`unknown: ${name} for ${reasons.length - UNKNOWNS_SHOWN_MAX} more reasons, in report.json`]),
  ]);
  return [
    ...(report.controlFindings ?? []).map(controlText),
    ...notRunLines(report),
    ...skippedLines(report),
    ...corpusConcerns(report, command),
    ...(report.vacuous ?? []).map((reason) => `unknown: ${reason}`),
    ...gapRemarks(report.scenarios),
    ...unreachedLines(report),
    ...unknowns,
  ];
}

function short(reason: string): string {
  return reason.length > REASON_MAX ? `${reason.slice(0, REASON_MAX - 1)}…` : reason;
}

function finding(title: string, text: string): Finding {
  return { title, lines: [text], place: null };
}

function annotations(level: "error" | "warning" | "notice", findings: readonly Finding[]): string[] {
  if (findings.length <= ANNOTATIONS_MAX) return findings.map((found) => annotation(level, found));
  const shown = findings.slice(0, ANNOTATIONS_MAX - 1);
  const more = finding("seedbed", `${findings.length - shown.length} more are listed in the job summary`);
  return [...shown, more].map((found) => annotation(level, found));
}

function annotation(level: string, { title, lines, place }: Finding): string {
  const at = place === null ? "" : `file=${property(place.file)},line=${place.line},`;
  return `::${level} ${at}title=${property(title)}::${data(cut(lines.map(printable)))}`;
}

/**
 * Joins the lines and truncates them to GitHub's limit for a message. The last line, which has the replay command, is
 * kept.
 */
function cut(lines: readonly string[]): string {
  const text = lines.join("\n");
  if (text.length <= MESSAGE_MAX) return text;
  const last = lines.length > 1 ? `\n…\n${lines.at(-1)!}` : "…";
  return `${text.slice(0, Math.max(0, MESSAGE_MAX - last.length))}${last}`.slice(0, MESSAGE_MAX);
}

function data(text: string): string {
  return text.replace(/%/g, "%25").replace(/\r/g, "%0D").replace(/\n/g, "%0A");
}

/** Escapes a property value of a workflow command, in which a colon or a comma would end the value. */
function property(text: string): string {
  return data(printable(text)).replace(/:/g, "%3A").replace(/,/g, "%2C");
}

function tableRow(cells: string): string {
  return `| ${cells} |`;
}

/** Escapes Markdown syntax, so that text from the code under test is shown literally. */
function plainMarkdown(text: string): string {
  return printable(text)
    .replace(/\s+/g, " ")
    .replace(/[\\`*_<>[\]#|&]/g, "\\$&");
}

/** Wraps the lines in a Markdown code block whose fence is longer than any run of backticks in them. */
function fenced(lines: readonly string[]): string {
  const text = printable(lines.join("\n"));
  const longest = Math.max(2, ...[...text.matchAll(/`+/g)].map(([run]) => run.length));
  const fence = "`".repeat(longest + 1);
  return `${fence}text\n${text}\n${fence}`;
}

/** Joins `head` with as many findings as fit in the summary's size limit, and says how many were omitted. */
function withinBytes(head: readonly string[], findings: readonly string[]): string {
  // Use only half of GitHub's limit, to leave room for the closing line and for other commands that write to the same
  // step's summary.
  const most = SUMMARY_BYTES_MAX / 2;
  const parts = [...head];
  let bytes = Buffer.byteLength(head.join("\n\n"));
  for (const [i, text] of findings.entries()) {
    bytes += Buffer.byteLength(text) + 2;
    if (bytes > most) {
      parts.push(
        `${counted(findings.length - i, "more kind of failure", "more kinds of failure")}: see the stored campaign.`,
      );
      break;
    }
    parts.push(text);
  }
  return `${parts.join("\n\n")}\n`;
}

/** The terminal summaries of `campaign --coverage` and `campaign --changed`. */
import type { ChangeCoverage } from "../../campaign/coverage/changed/change.ts";
import type { CodeCoverage, CoveredCount, FileGaps } from "../../campaign/coverage/summary.ts";
import { counted, grouped, table } from "./style.ts";

/** Without `--verbose`, at most this many uncovered line ranges and branches are listed for a file. */
const PLACES_SHOWN_MAX = 8;
/** A change of a few files has all its unexecuted lines listed, because any of them may hold its mistake. */
const FILES_IN_FULL_MAX = 5;
const FILES_SHOWN_MAX = 15;

export function codeCoverageLines(coverage: CodeCoverage | undefined, isVerbose: boolean): string[] {
  if (coverage === undefined) return [];
  const { files, lines, branches, functions, runs } = coverage;
  const shown = files.filter((file) => isVerbose || placesOf(file).length > 0);
  const folder = commonFolder(shown.map(({ file }) => file));
  const rows = table([
    [folder || "file", "lines", "branches"],
    ...shown.map((file) => [file.file.slice(folder.length), percent(file.lines), percent(file.branches)]),
  ]);
  const places = ["not executed (b: a branch)", ...shown.map((file) => cut(placesOf(file), isVerbose))];
  const complete = files.length - shown.length;
  return [
    "",
    ...(shown.length === 0 ? [] : rows.map((row, i) => `${row}  ${places[i]}`.trimEnd())),
    ...(complete === 0 ? [] : [`${counted(complete, "file")} fully covered`]),
    `code coverage of ${counted(files.length, "file")} in ${counted(runs, "run")}:`,
    `  lines ${share(lines)}, branches ${share(branches)}, functions ${share(functions)}`,
  ];
}

export function changedLines(change: ChangeCoverage | undefined, isVerbose: boolean): string[] {
  if (change === undefined) return [];
  const { lines, files, unloaded } = change;
  const ran = `changed: ${grouped(lines.covered)} of ${counted(lines.total, "line")} ran`;
  const none = `changed: no JavaScript or TypeScript statement${unloaded.length === 0 ? "" : " that a scenario loads"}`;
  const rows = files.map(
    (file) => `  ${file.file}: ${cut(placesOf(file), isVerbose || files.length <= FILES_IN_FULL_MAX)}`,
  );
  const shown = isVerbose ? rows : rows.slice(0, FILES_SHOWN_MAX);
  return [
    lines.total === 0 ? none : files.length === 0 ? ran : `${ran}. Never executed (b: a branch):`,
    ...shown,
    ...(shown.length < rows.length ? [`  and in ${counted(rows.length - shown.length, "more file")} (--verbose)`] : []),
    ...(unloaded.length === 0 ? [] : [`changed, but loaded by no scenario: ${cut(unloaded, isVerbose, ", ")}`]),
  ];
}

function placesOf({ uncoveredLines, partialLines }: FileGaps): string[] {
  return [
    ...uncoveredLines.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)),
    ...partialLines.map((line) => `${line}b`),
  ].sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
}

function cut(places: readonly string[], isVerbose: boolean, separator = " "): string {
  if (isVerbose || places.length <= PLACES_SHOWN_MAX) return places.join(separator);
  return `${places.slice(0, PLACES_SHOWN_MAX).join(separator)} +${places.length - PLACES_SHOWN_MAX} more`;
}

/**
 * Returns the longest folder prefix that all files share, with its trailing slash, or an empty string if there is none.
 */
function commonFolder(files: readonly string[]): string {
  let folder = (files[0] ?? "").replace(/[^/]*$/, "");
  while (!files.every((file) => file.startsWith(folder))) folder = folder.replace(/[^/]*\/$/, "");
  return folder;
}

/** Formats coverage as a percentage. It rounds down, so that 100% means that everything is covered. */
function percent({ covered, total }: CoveredCount): string {
  return total === 0 ? "-" : `${(Math.floor((covered * 1000) / total) / 10).toFixed(1)}%`;
}

function share(count: CoveredCount): string {
  return count.total === 0 ? "none" : `${percent(count)} (${grouped(count.covered)}/${grouped(count.total)})`;
}

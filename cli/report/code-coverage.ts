/** The terminal summary of `campaign --coverage`. */
import type { CodeCoverage, CoveredCount, FileFigures } from "../../campaign/coverage/summary.ts";
import { counted, grouped, table } from "./style.ts";

/** Without `--verbose`, at most this many uncovered line ranges and branches are listed for a file. */
const PLACES_SHOWN_MAX = 8;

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

function placesOf({ uncoveredLines, partialLines }: FileFigures): string[] {
  return [
    ...uncoveredLines.map(([first, last]) => (first === last ? `${first}` : `${first}-${last}`)),
    ...partialLines.map((line) => `${line}b`),
  ].sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10));
}

function cut(places: readonly string[], isVerbose: boolean): string {
  if (isVerbose || places.length <= PLACES_SHOWN_MAX) return places.join(" ");
  return `${places.slice(0, PLACES_SHOWN_MAX).join(" ")} +${places.length - PLACES_SHOWN_MAX} more`;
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

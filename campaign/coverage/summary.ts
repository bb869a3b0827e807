/** Summarizes code coverage for report.json. */
import * as path from "node:path";
import { portable } from "../../runtime/sources/sources.ts";
import type { FileCoverage } from "./libraries.ts";

/** The number of lines, branches or functions that were executed at least once, and their total number. */
export type CoveredCount = { readonly covered: number; readonly total: number };

export type CoverageFigures = {
  readonly lines: CoveredCount;
  readonly branches: CoveredCount;
  readonly functions: CoveredCount;
};

export type FileFigures = CoverageFigures & FileGaps;

/** The lines of a file that were not executed, or only in part. */
export type FileGaps = Pick<CoverageFigures, "lines"> & {
  /** The file's path, relative to the working directory. */
  readonly file: string;
  /** Ranges of lines on which statements start, none of which was executed. A range contains no executed line. */
  readonly uncoveredLines: readonly (readonly [first: number, last: number])[];
  /** Lines outside `uncoveredLines` that have a branch that was never taken. */
  readonly partialLines: readonly number[];
};

/** The code coverage of a campaign, in total and for each file. */
export type CodeCoverage = CoverageFigures & { readonly runs: number; readonly files: readonly FileFigures[] };

export function summarize(coverages: readonly FileCoverage[], runs: number): CodeCoverage {
  const files = coverages.map(figuresOf);
  const sum = (kind: keyof CoverageFigures): CoveredCount => ({
    covered: files.reduce((all, file) => all + file[kind].covered, 0),
    total: files.reduce((all, file) => all + file[kind].total, 0),
  });
  return { runs, lines: sum("lines"), branches: sum("branches"), functions: sum("functions"), files };
}

function figuresOf(coverage: FileCoverage): FileFigures {
  const statements = Object.entries(coverage.statementMap).map(
    ([id, { start }]) => [start.line, coverage.s[id]!] as const,
  );
  // An implicit else has no position of its own, so use the line of its `if`.
  const untaken = Object.entries(coverage.branchMap).flatMap(([id, { loc, locations }]) =>
    coverage.b[id]!.flatMap((count, arm) => (count === 0 ? [locations[arm]?.start.line ?? loc.start.line] : [])),
  );
  return {
    ...gapsOf(coverage.path, statements, untaken),
    branches: countOf(Object.values(coverage.b).flat()),
    functions: countOf(Object.values(coverage.f)),
  };
}

/**
 * `statements` has the line and count of each statement, and `untaken` the lines of the branches that were not taken.
 * A range continues only to a statement that is at most `gapMax` lines further down.
 */
export function gapsOf(
  file: string,
  statements: readonly (readonly [line: number, count: number])[],
  untaken: readonly number[],
  gapMax: number = Number.POSITIVE_INFINITY,
): FileGaps {
  const lines = new Map<number, number>();
  for (const [line, count] of statements) lines.set(line, Math.max(lines.get(line) ?? 0, count));
  const uncoveredLines: [number, number][] = [];
  let isInRange = false;
  for (const [line, count] of [...lines].sort(([a], [b]) => a - b)) {
    if (count === 0 && isInRange && line - uncoveredLines.at(-1)![1] <= gapMax) uncoveredLines.at(-1)![1] = line;
    else if (count === 0) uncoveredLines.push([line, line]);
    isInRange = count === 0;
  }
  return {
    file: portable(path.relative(process.cwd(), file)),
    lines: countOf([...lines.values()]),
    uncoveredLines,
    partialLines: [...new Set(untaken)]
      .filter((line) => !uncoveredLines.some(([first, last]) => first <= line && line <= last))
      .sort((a, b) => a - b),
  };
}

function countOf(counts: readonly number[]): CoveredCount {
  return { covered: counts.filter((count) => count > 0).length, total: counts.length };
}

/** The figures of code coverage, as report.json has them. */
import * as path from "node:path";
import { portable } from "../../runtime/sources/sources.ts";
import type { FileCoverage } from "./libraries.ts";

/** How many of a kind were executed at least once, and how many there are. */
export type CoveredCount = { readonly covered: number; readonly total: number };

export type CoverageFigures = {
  readonly lines: CoveredCount;
  readonly branches: CoveredCount;
  readonly functions: CoveredCount;
};

export type FileFigures = CoverageFigures & {
  /** Relative to the working directory. */
  readonly file: string;
  /** Lines on which statements start, none of which was executed. A range has no executed line in it. */
  readonly uncoveredLines: readonly (readonly [first: number, last: number])[];
  /** The other lines that have a branch that was never taken. */
  readonly partialLines: readonly number[];
};

/** What the runs of a campaign executed of the code under test. */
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
  const lines = new Map<number, number>();
  for (const [id, { start }] of Object.entries(coverage.statementMap))
    lines.set(start.line, Math.max(lines.get(start.line) ?? 0, coverage.s[id]!));
  const uncoveredLines: [number, number][] = [];
  let isInRange = false;
  for (const [line, count] of [...lines].sort(([a], [b]) => a - b)) {
    if (count === 0 && isInRange) uncoveredLines.at(-1)![1] = line;
    else if (count === 0) uncoveredLines.push([line, line]);
    isInRange = count === 0;
  }
  // An implicit else has no place of its own.
  const untaken = Object.entries(coverage.branchMap).flatMap(([id, { loc, locations }]) =>
    coverage.b[id]!.flatMap((count, arm) => (count === 0 ? [locations[arm]?.start.line ?? loc.start.line] : [])),
  );
  return {
    file: portable(path.relative(process.cwd(), coverage.path)),
    lines: countOf([...lines.values()]),
    branches: countOf(Object.values(coverage.b).flat()),
    functions: countOf(Object.values(coverage.f)),
    uncoveredLines,
    partialLines: [...new Set(untaken)]
      .filter((line) => !uncoveredLines.some(([first, last]) => first <= line && line <= last))
      .sort((a, b) => a - b),
  };
}

function countOf(counts: readonly number[]): CoveredCount {
  return { covered: counts.filter((count) => count > 0).length, total: counts.length };
}

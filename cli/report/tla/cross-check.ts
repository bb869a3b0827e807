/**
 * Formats the results of Seedbed's model checker and of TLC on the same model as a table, followed by their
 * differences.
 */
import type { ChalkInstance } from "chalk";
import { type Comparison, TLC_KINDS } from "../../../tla/runner/compare.ts";
import type { EngineReport } from "../../../tla/runner/protocol.ts";
import type { TlcResult } from "../../../tla/runner/tlc.ts";
import { grouped, table } from "../style.ts";
import type { ModelReport } from "./check.ts";

export function differenceLines(
  { files, report, wallMs }: ModelReport,
  tlc: TlcResult,
  { agrees, differences }: Comparison,
  style: ChalkInstance,
): string[] {
  const count = (value: number | null): string => (value === null ? "-" : grouped(value));
  const row = (name: string, result: EngineReport | TlcResult, kind: string, ms: number): string[] => [
    name,
    kind,
    count(result.total),
    count(result.distinct),
    count(result.depth),
    `${(ms / 1000).toFixed(1)} s`,
  ];
  const first = report.violations[0];
  const lines = table([
    ["", "verdict", "generated", "distinct", "depth", "time"],
    row("engine", report, first === undefined ? report.verdict : TLC_KINDS[first.kind], wallMs),
    row("TLC", tlc, tlc.violation ?? tlc.verdict, tlc.wallMs),
  ]);
  const word =
    agrees === null ? style.yellow.bold("unknown") : agrees ? style.green.bold("agrees") : style.red.bold("differs");
  lines.push(`${word}  ${files.specFile}  (${files.configFile})`);
  for (const difference of differences) lines.push(`    ${difference}`);
  return lines;
}

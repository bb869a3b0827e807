/**
 * Formats the result of model checking a TLA+ specification, as text and as JSON. A verdict always comes with its
 * bounds and state counts.
 */
import type { ChalkInstance } from "chalk";
import { compact, counted, grouped, table } from "../style.ts";
import type { ModelFiles } from "../../../tla/runner/model-files.ts";
import type { EngineReport, ViolationReport } from "../../../tla/runner/protocol.ts";

export type ModelReport = { readonly files: ModelFiles; readonly report: EngineReport; readonly wallMs: number };

export function toJson({ files, report, wallMs }: ModelReport): { readonly [name: string]: unknown } {
  const { verdict, distinct, total, depth, walks, notChecked, warnings, stopped, violations, scope } = report;
  return {
    spec: files.specFile,
    config: files.configFile,
    verdict,
    distinct,
    total,
    depth,
    ...(walks === undefined ? {} : { walks }),
    wallMs,
    notChecked,
    warnings,
    ...(report.pluscal?.length ? { pluscal: report.pluscal } : {}),
    stopped: stopped ?? null,
    constants: scope.constants,
    checks: scope.checks,
    violations: violations.map(({ itf: _itf, stepsText: _stepsText, place, trace, states, ...rest }) => ({
      ...rest,
      place: place ?? null,
      states: states ?? null,
      trace: trace ?? null,
    })),
  };
}

/**
 * Returns the text report of model checking. With `isVerbose`, a PlusCal counterexample is printed in TLC's form, with
 * complete states.
 */
export function reportLines(
  { files, report, wallMs }: ModelReport,
  style: ChalkInstance,
  isVerbose: boolean = false,
): string[] {
  const word = {
    held: style.green.bold("held"),
    failed: style.red.bold("failed"),
    unknown: style.yellow.bold("unknown"),
  }[report.verdict];
  const { constants, checks } = report.scope;
  const lines = report.violations.flatMap((violation) => [...violationLines(violation, style, isVerbose), ""]);
  lines.push(`${word}  ${files.specFile}  (${files.configFile})`);
  if (checks.length > 0) lines.push(`    checks: ${checks.join("; ")}`);
  if (constants.length > 0) lines.push(`    with ${constants.join(", ")}`);
  lines.push(`    ${countsOf(report, wallMs)}`);
  for (const { translation, message } of report.pluscal ?? [])
    if (translation === "missing") lines.push(`    ${message}`);
  for (const what of report.notChecked) lines.push(`    ${style.yellow("not checked")}: ${what}`);
  for (const what of report.warnings) lines.push(`    ${style.yellow("warning")}: ${what}`);
  return lines;
}

function countsOf({ total, distinct, depth, walks }: EngineReport, wallMs: number): string {
  const seconds = wallMs / 1000;
  const speed = `${seconds.toFixed(1)} s, ${compact(total / Math.max(0.001, seconds))} states/s`;
  if (walks !== undefined)
    return `${counted(walks, "random walk")}, ${counted(total, "state")}, the longest walk ${counted(depth ?? 0, "state")}; ${speed}`;
  return `${counted(total, "state")} generated, ${grouped(distinct ?? 0)} distinct, depth ${depth}; ${speed}`;
}

function violationLines(
  { kind, message, trace, stepsText, count }: ViolationReport,
  style: ChalkInstance,
  isVerbose: boolean,
): string[] {
  const times = count > 1 ? ` (${grouped(count)} times; the first is shown)` : "";
  const lines = [`${style.red("Error")}: ${message}${times}`];
  if (trace === undefined) return lines;
  lines.push(kind === "liveness" ? "A behaviour that shows it:" : "The behaviour up to this point:");
  return [...lines, "", isVerbose ? trace : (stepsText ?? trace)];
}

export function coverageLines({ report }: ModelReport): string[] {
  const rows = report.coverage.map(({ action, span, taken, distinct }) => [
    `${action}  (${span.module}, line ${span.line})`,
    grouped(taken),
    grouped(distinct),
  ]);
  const lines = table([["action", "taken", "new states"], ...rows]);
  const never = report.coverage.filter(({ taken }) => taken === 0).map(({ action }) => action);
  if (never.length > 0) lines.push(`never taken: ${never.join(", ")}`);
  return lines;
}

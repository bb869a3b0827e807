/** A report in the format of mutation-testing-report-schema, which Stryker's viewers and dashboard read. */
import { toolVersion } from "../../runtime/sources/version.ts";
import type { SourceTexts } from "./files.ts";
import type { MutationReport, ReportedMutant } from "./report.ts";

const STATUSES = { killed: "Killed", survived: "Survived", unreached: "NoCoverage", pending: "Pending" } as const;
/**
 * The mutation scores from which report viewers show green (`high`) and yellow (`low`). They are Stryker's defaults.
 */
const THRESHOLDS = { high: 80, low: 60 };

export function standardReportOf({ mutants }: MutationReport, texts: SourceTexts): object {
  const files = [...new Set(mutants.map(({ file }) => file))].map((file) => [
    file,
    {
      language: /\.[cm]?tsx?$/.test(file) ? "typescript" : "javascript",
      source: texts.get(file),
      mutants: mutants.filter((mutant) => mutant.file === file).map(standardMutant),
    },
  ]);
  return {
    schemaVersion: "2",
    thresholds: THRESHOLDS,
    framework: { name: "Seedbed", version: toolVersion() },
    files: Object.fromEntries(files),
  };
}

function standardMutant(mutant: ReportedMutant): object {
  const { id, mutator, location, replacement, status } = mutant;
  const common = { id, mutatorName: mutator, location, replacement, status: STATUSES[status] };
  if (mutant.status === "pending") return common;
  const { kill, runs, isStatic, cpuMs } = mutant;
  return {
    ...common,
    ...(kill?.by === "timeout" ? { status: "Timeout" } : {}),
    ...(kill === null ? {} : { statusReason: `${kill.scenario}, run ${kill.seed}: ${kill.property}: ${kill.reason}` }),
    static: isStatic,
    testsCompleted: runs,
    duration: cpuMs,
  };
}

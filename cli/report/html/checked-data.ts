/** Builds the parts of a campaign's HTML page that say what was checked, and what was left out. */
import type { StoredReport, StoredScenario } from "../../../campaign/store/stored-campaign.ts";
import { counted, grouped } from "../../../runtime/text/numbers.ts";
import { notRunLines, skippedLines } from "../not-run.ts";
import { unreachedLine } from "../statistics.ts";
import { gapRemarks } from "../untested.ts";
import type { CampaignPageScenario } from "./page-data.ts";

export function checksOf({ tested, specification }: StoredScenario): CampaignPageScenario["checks"] {
  const properties = Object.entries(tested?.properties ?? {}).filter(([, runs]) => runs > 0);
  if (specification === undefined || specification.runs === 0) return { properties, specification: null };
  const { module, runs, steps, mismatches } = specification;
  const result = mismatches === 0 ? "no mismatch" : counted(mismatches, "mismatch", "mismatches");
  return {
    properties,
    specification: `TLA+: ${counted(runs, "run")} with ${grouped(steps)} steps compared with ${module}, ${result}.`,
  };
}

export function determinismText({ determinism: { checked, differed } }: StoredReport): string {
  if (checked === 0) return "Determinism was not checked, because no run was repeated.";
  const result = differed === 0 ? "all identical" : `${grouped(differed)} differed`;
  return `Determinism: ${counted(checked, "run")} repeated in another process, ${result}.`;
}

/** Returns a line for each thing that the campaign skipped, never reached or tested too little. */
export function leftOutLines(report: StoredReport): string[] {
  const { scenarios, unreached, sometimesMissed } = report;
  return [
    ...(hasRunsLeft(report) ? notRunLines(report) : []),
    ...skippedLines(report),
    ...gapRemarks(scenarios, true),
    // A report of an earlier release lacks `unreached`, so fall back to the bare names in `sometimesMissed`.
    ...(unreached?.map(unreachedLine) ?? sometimesMissed.map((name) => `never reached: ${name}`)),
    ...scenarios.filter(({ runs }) => runs > 0).flatMap(untestedIn),
  ];
}

function hasRunsLeft(report: StoredReport): report is StoredReport & Parameters<typeof notRunLines>[0] {
  return "notRun" in report.totals;
}

function untestedIn({ name, tested, faults, allowedKinds = [], specification }: StoredScenario): string[] {
  const properties = Object.entries(tested?.properties ?? {});
  const lists = {
    "properties that had nothing to check": properties.flatMap(([property, runs]) => (runs === 0 ? property : [])),
    "faults that were never injected": allowedKinds.filter((kind) => !faults[kind]?.injected),
    "faults that never had an effect": Object.entries(faults).flatMap(([kind, { injected, effective }]) =>
      injected > 0 && effective === 0 ? kind : [],
    ),
    "TLA+ actions that never occurred": specification?.neverMatched ?? [],
  };
  return Object.entries(lists).flatMap(([what, names]) =>
    names.length === 0 ? [] : `${name}: ${what}: ${names.join(", ")}`,
  );
}

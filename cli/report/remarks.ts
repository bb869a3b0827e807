/** Decides which remarks about a scenario get a line in a campaign's summary, and words them. */
import { runLabel } from "../../campaign/runs/run-name.ts";
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import type { RemarkReport } from "../../campaign/summary/remarks.ts";
import type { Remark } from "../../run/result.ts";
import { ENGINE_NAMES, type PostgresEngine } from "../../runtime/engine/default-postgres.ts";
import { counted } from "./style.ts";

type Report = Pick<ScenarioReport, "name" | "failed" | "events" | "remarks">;

/**
 * Returns the summary line for a remark, or null if it belongs only in report.json. `alike` are the scenario's remarks
 * of the same kind.
 */
type Wording = (remark: RemarkReport, report: Report, alike: readonly RemarkReport[]) => string | null;

const SHOWN_MAX = 8;

const WORDINGS: { readonly [Kind in Remark["kind"]]: Wording } = {
  "untested-liveness": ({ subject, runs, remedy }, { name, failed }) =>
    failed > 0
      ? null
      : `untested: liveness in ${counted(runs, "run")} of ${name}, where ${subject} only threw expected errors after healing (${remedy})`,
  "skipped-invariants": ({ subject, runs, remedy, share: { count, of } = { count: 0, of: 1 } }, { name }) =>
    `untested: ${Math.ceil((100 * count) / of)}% of the checks of invariants in ${counted(runs, "run")} of ${name}, because they read too much, above all ${subject} (${remedy})`,
  "busy-timer": ({ subject, events, remedy }, report) =>
    events * 2 > report.events ? `note: ${subject} caused most events of ${report.name} (${remedy})` : null,
  // A single atRest() message needs no line here, because the failure's own block shows it.
  "at-rest": (remark, { name }, alike) =>
    alike.length > 1
      ? `note: atRest() of ${name} said in ${counted(remark.runs, "run")} (${runLabel(remark)}): ${remark.subject}`
      : null,
  "uncaught-error": (remark, { name, failed }, [first]) =>
    failed > 0 && remark === first
      ? `note: an uncaught error ends a run of ${name}, and can hide other failures (${remark.remedy})`
      : null,
  "added-fault": (remark, { name }, alike) => {
    const kinds = alike.map(({ subject }) => subject).sort();
    return remark === alike[0] ? `note: ${name} got ${kinds.join(", ")} by default (${remark.remedy})` : null;
  },
  // This remark makes the campaign unknown, so the verdict's reason already has it.
  "undecided-crashes": () => null,
  "postgres-engine": ({ subject }, { name }) =>
    `note: Postgres in ${name} is ${ENGINE_NAMES[subject as PostgresEngine]} (engine: "${subject}")`,
};

/**
 * Returns the summary lines for a scenario's remarks. Remarks of an unknown kind, written by a later release, are
 * skipped.
 */
export function remarkLines(report: Report): string[] {
  const { remarks = [] } = report;
  const lines = Object.entries(WORDINGS).flatMap(([kind, wording]) => {
    const alike = remarks.filter((remark) => remark.kind === kind);
    return alike.flatMap((remark) => wording(remark, report, alike) ?? []);
  });
  const more = lines.length - SHOWN_MAX;
  return more > 1 ? [...lines.slice(0, SHOWN_MAX), `note: ${more} more remarks, in report.json`] : lines;
}

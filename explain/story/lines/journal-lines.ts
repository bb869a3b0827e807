/** Builds the lines of an explanation that show what hosts appended, compacted and loaded with `openJournal`. */
import { recordsOf } from "../../../sim/trace-records.ts";
import type { Recording, Report } from "../../reruns/recording.ts";
import { groupedBy } from "../state/schemas.ts";
import { brief, latestOf } from "./brief.ts";
import { type Line, placeOf, shapeOf } from "./line.ts";
import { cut, TEXT_MAX, WHOLE_MAX } from "./words.ts";

type JournalStep = { readonly verb: string; readonly folder: string; readonly json: string };

const RESULT_MAX = 40;

export function journalLines({ journal = [], outcome }: Recording, values: readonly string[]): Line[] {
  const crashes = recordsOf(outcome.trace, "host.kill", "host.power-loss");
  return [...groupedBy(journal, ({ host, fields }) => `${host} ${fields["folder"]}`).values()].flatMap((reports) => {
    const outcomes = outcomesOf(reports);
    return reports.flatMap((report, i): Line | [] => {
      const { host, at } = report;
      const { verb, folder, json } = report.fields as JournalStep;
      const line = (action: string, where: string, remark: (length: number) => string = () => ""): Line => ({
        ...placeOf(report),
        peers: [],
        sort: "stored",
        words: (length = TEXT_MAX) =>
          `${host} ${action} ${(verb === "append" ? brief : latestOf)(json, length, values)} ${where}${remark(length)}`,
        data: `${json} ${where}${remark(WHOLE_MAX)}`,
        shape: `${action} ${shapeOf(`${json} ${where}`)}`,
        changes: host,
        origin: { worded: report },
      });
      // Loading an empty journal is worth showing only after a restart.
      if (verb === "load") return json !== "[]" || i > 0 ? line("loads", `from ${folder}`) : [];
      if (verb === "snapshot") {
        const loaded = reports[i - 1]?.fields["verb"] === "load" && reports[i - 1]!.fields["json"];
        // Skip the first boot's snapshot, which is the initial state, and a snapshot that equals what was just loaded.
        // Other snapshots change no state either, so their lines get `sort: "file"`. Such a line is shown only if a
        // rule of selection/rules.ts selects it.
        const snapshot = line("writes the snapshot", `over the records of ${folder}`);
        return loaded === json || i === 1 ? [] : { ...snapshot, sort: "file", changes: undefined };
      }
      if (verb !== "append") return [];
      const { doneAt = Infinity, result = "" } = outcomes.get(report) ?? {};
      const isTrouble = doneAt === Infinity && crashes.some((crash) => crash.host === host && crash.at >= at);
      const remark = (length: number): string =>
        isTrouble ? " (not confirmed)" : result && ` -> ${cut(result, length === WHOLE_MAX ? length : RESULT_MAX)}`;
      return { ...line("appends", `to ${folder}`, remark), doneAt, isTrouble };
    });
  });
}

/**
 * Returns when each record appended to one journal was applied, and what `apply` returned for it. The journal applies
 * records in the order in which they were appended.
 */
function outcomesOf(reports: readonly Report[]): Map<Report, { readonly doneAt: number; result?: string }> {
  const outcomes = new Map<Report, { readonly doneAt: number; result?: string }>();
  let waiting: Report[] = [];
  let applied: Report | undefined;
  for (const report of reports) {
    const { verb, json } = report.fields as JournalStep;
    if (verb === "load") waiting = [];
    else if (verb === "append") waiting.push(report);
    else if (verb === "apply") outcomes.set((applied = waiting.shift()!), { doneAt: report.at });
    else if (verb === "result") outcomes.get(applied!)!.result = json;
  }
  return outcomes;
}

/** Returns the operation on a journal that a line shows. Undefined for any other line. */
export function journalStepOf({ origin }: Line): JournalStep | undefined {
  return origin?.worded?.kind === "journal" ? (origin.worded.fields as JournalStep) : undefined;
}

/**
 * Returns a predicate that is true for files outside any journal. A journal never loses a confirmed record, so its
 * records are shown instead of its files.
 */
export function outsideJournals({ journal = [] }: Recording): (file: { host: string; path: string }) => boolean {
  const folders = new Set(journal.flatMap(({ host, fields }) => [`${host} /`, `${host} ${fields["folder"]}`]));
  return ({ host, path }) => !folders.has(`${host} /${path.split("/")[1]}`);
}

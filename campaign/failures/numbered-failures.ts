/** The failures of a campaign in the order of its output. Their numbers stand for their repros on the command line. */
import * as path from "node:path";
import { placeIn } from "../../checkers/design-rule.ts";
import { Aggregate } from "../summary/aggregate.ts";
import { ENTRY_PROPERTY } from "../corpus/report.ts";
import type { FailureKindReport } from "./kinds.ts";
import { StoredCampaign, type StoredReport } from "../store/stored-campaign.ts";

type Report = Pick<StoredReport, "failureKinds" | "scenarios">;

/** The kinds that have the same run or design rule as their example. The first is the one that shrinking keeps. */
export type KindGroup = readonly [FailureKindReport, ...FailureKindReport[]];

/** Without known failures, and without the findings of episodes, which are grouped by their cause. */
export function kindGroups({ failureKinds = [], scenarios }: Report): KindGroup[] {
  const all = scenarios.flatMap(({ name, episodes, failures }) => {
    const groups = new Map<string, FailureKindReport[]>();
    for (const each of failureKinds) {
      if (each.scenario !== name || each.known !== undefined) continue;
      if (episodes?.findings.some(({ check }) => check === each.property) === true) continue;
      const run = each.repro ?? each.seed;
      groups.set(run, [...(groups.get(run) ?? []), each]);
    }
    return [...groups.values()].map((group) => {
      const { seed, repro } = group[0]!;
      const { kinds = [] } = failures.find((each) => each.seed === seed && each.repro === repro) ?? {};
      const [first, ...others] = group.toSorted((x, y) => kinds.indexOf(x.kind) - kinds.indexOf(y.kind));
      return [first!, ...others] as const;
    });
  });
  // A design rule gets one example, whichever scenarios have departed from it.
  const byRule = new Map<string | KindGroup, KindGroup>();
  for (const group of all) {
    const key = placeIn(group[0].reason) ?? group;
    const earlier = byRule.get(key);
    byRule.set(key, earlier === undefined ? group : [...earlier, ...group]);
  }
  return [...byRule.values()];
}

/** The kinds of a group that also occurred without any fault, each with that run as its example. */
export function calmExamples(group: KindGroup): FailureKindReport[] {
  if (placeIn(group[0].reason) !== undefined) return [];
  return group.flatMap(({ isCorpus: _, origin: __, ...row }) =>
    row.withoutFaults ? { ...row, ...row.withoutFaults } : [],
  );
}

/**
 * The paths that the report has: findings, other failures, unknown runs, then second examples, which are not always
 * printed. A number is an index plus one.
 */
export function numberedRepros(report: Report): string[] {
  const runs = [
    ...report.scenarios.flatMap(({ episodes }) => episodes?.findings ?? []),
    ...kindGroups(report).map(([first]) => first),
    // The report of an earlier release has no kinds.
    ...(report.failureKinds === undefined ? report.scenarios.flatMap(({ failures }) => failures) : []),
    ...report.scenarios.flatMap(({ unknowns }) => unknowns.filter(({ property }) => property !== ENTRY_PROPERTY)),
    ...kindGroups(report).flatMap(calmExamples),
  ];
  return [...new Set(runs.flatMap(({ repro }) => repro ?? []))];
}

/** A campaign that is still running, or was killed, has only its results. */
export function reportSoFar(stored: StoredCampaign): Report {
  if (stored.has("report")) return stored.report();
  const aggregate = new Aggregate([]);
  for (const { line } of stored.results()) aggregate.add(line);
  return { failureKinds: aggregate.failureKinds(), scenarios: aggregate.scenarios() };
}

/** The kind that this repro, or its shrunk form, is the example of. Undefined outside of a campaign that has ended. */
export function exampleKindOf(file: string): string | undefined {
  const folder = path.dirname(path.resolve(file));
  const stored = new StoredCampaign(path.dirname(path.dirname(folder)));
  if (!stored.has("config") || !stored.has("report")) return undefined;
  const isOwn = ([{ repro }]: KindGroup): boolean => repro !== null && stored.failureOf(repro).folder === folder;
  return kindGroups(stored.report()).find(isOwn)?.[0].kind;
}

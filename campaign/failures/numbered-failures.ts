/**
 * Numbers the failures of a campaign in the order of its output. On the command line, a number can replace a repro's
 * path.
 */
import * as path from "node:path";
import { placeIn } from "../../checkers/design-rule.ts";
import { Aggregate } from "../summary/aggregate.ts";
import { ENTRY_PROPERTY } from "../corpus/report.ts";
import type { FailureKindReport } from "./kinds.ts";
import { StoredCampaign, type StoredReport } from "../store/stored-campaign.ts";

type Report = Pick<StoredReport, "failureKinds" | "scenarios">;

/**
 * Kinds of failure that share an example run, or that violate the same design rule. Shrinking preserves the first kind.
 */
export type KindGroup = readonly [FailureKindReport, ...FailureKindReport[]];

/**
 * Groups a report's kinds of failure by their example. Omits known failures, and the findings of episodes, which are
 * grouped by their cause instead.
 */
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
  // Merge the groups that violate the same design rule, so that the rule has one example across all scenarios.
  const byRule = new Map<string | KindGroup, KindGroup>();
  for (const group of all) {
    const key = placeIn(group[0].reason) ?? group;
    const earlier = byRule.get(key);
    byRule.set(key, earlier === undefined ? group : [...earlier, ...group]);
  }
  return [...byRule.values()];
}

/** Returns the kinds of failure in a group that also occurred without any fault, each with that run as its example. */
export function faultFreeExamples(group: KindGroup): FailureKindReport[] {
  if (placeIn(group[0].reason) !== undefined) return [];
  return group.flatMap(({ isCorpus: _, origin: __, ...row }) =>
    row.withoutFaults ? { ...row, ...row.withoutFaults } : [],
  );
}

/**
 * Returns the repro paths of a report in numbered order: findings of episodes, other failures, unknown runs, and then
 * second examples, which are not always printed. A repro's number is its index plus one.
 */
export function numberedRepros(report: Report): string[] {
  const runs = [
    ...report.scenarios.flatMap(({ episodes }) => episodes?.findings ?? []),
    ...kindGroups(report).map(([first]) => first),
    // A report of an earlier release has no `failureKinds`, so use its list of failed runs.
    ...(report.failureKinds === undefined ? report.scenarios.flatMap(({ failures }) => failures) : []),
    ...report.scenarios.flatMap(({ unknowns }) => unknowns.filter(({ property }) => property !== ENTRY_PROPERTY)),
    ...kindGroups(report).flatMap(faultFreeExamples),
  ];
  return [...new Set(runs.flatMap(({ repro }) => repro ?? []))];
}

/**
 * Returns the stored report. For a campaign that is still running or was killed, builds one from the results so far.
 */
export function reportSoFar(stored: StoredCampaign): Report {
  if (stored.has("report")) return stored.report();
  const aggregate = new Aggregate([]);
  for (const { line } of stored.results()) aggregate.add(line);
  return { failureKinds: aggregate.failureKinds(), scenarios: aggregate.scenarios() };
}

/**
 * Returns the kind of failure whose example is this repro, or its shrunk form. Undefined unless the file belongs to a
 * finished campaign.
 */
export function exampleKindOf(file: string): string | undefined {
  const folder = path.dirname(path.resolve(file));
  const stored = new StoredCampaign(path.dirname(path.dirname(folder)));
  if (!stored.has("config") || !stored.has("report")) return undefined;
  const isOwn = ([{ repro }]: KindGroup): boolean => repro !== null && stored.failureOf(repro).folder === folder;
  return kindGroups(stored.report()).find(isOwn)?.[0].kind;
}

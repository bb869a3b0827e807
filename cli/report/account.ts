/** Formats a service's route report as text: which routes were tested, and why the others were not. */
import type { Account, RouteCoverage } from "../../run/service.ts";
import { gapRecordsOf, gapText } from "../../run/episodes/episodes.ts";
import { escapeControls } from "../../runtime/text/printable.ts";

/**
 * If more routes than this were not tested, routes with the same reason share one line. The other report formats list
 * every route.
 */
const ROUTES_SHOWN_MAX = 12;

export function accountLines(account: Account | undefined, shownMax: number = ROUTES_SHOWN_MAX): string[] {
  if (account === undefined) return [];
  const routes = sectionsOf(account).flatMap(({ title, routes }) => [title, ...routeLines(routes, shownMax)]);
  return [...routes, ...remarkLines(account)].map(escapeControls);
}

/**
 * Splits the route report into titled sections: write routes, read routes, jobs, and ports that no flow reaches. Omits
 * empty sections.
 */
export function sectionsOf(account: Account): { title: string; routes: RouteCoverage[] }[] {
  const kindOf = ({ route, isWrite }: RouteCoverage): string =>
    ({ JOB: "jobs", PORT: "other ports" })[route.split(" ")[0]!] ?? (isWrite ? "write routes" : "read routes");
  return ["write routes", "read routes", "jobs", "other ports"].flatMap((kind) => {
    const routes = account.routes.filter((each) => kindOf(each) === kind);
    const count = (wanted: string): number => routes.filter(({ status }) => status === wanted).length;
    const others = ["untested", "skipped"].map((status) => (count(status) === 0 ? "" : `, ${count(status)} ${status}`));
    const title = `${kind}: ${count("tested")} of ${routes.length} tested${others.join("")}`;
    return routes.length === 0 ? [] : [{ title, routes }];
  });
}

export function remarkLines(account: Omit<Account, "routes" | "mustCover">): string[] {
  const { leftOut, warnings, limits = [] } = account;
  const parts = leftOut.map((each) => /^(.*?)( \(.*\))?$/s.exec(each)!);
  return [
    ...groupsOf(gapRecordsOf(account), ({ reason }) => reason).map(
      (same) => `not covered: ${gapText({ ...same[0]!, subject: same.map(({ subject }) => subject).join(", ") })}`,
    ),
    ...limits.map((limit) => `limit: ${limit}`),
    ...groupsOf(parts, ([whole, , why]) => why ?? whole).map(
      (same) => `not compared: ${same.map(([, place]) => place).join(", ")}${same[0]![2] ?? ""}`,
    ),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
}

function routeLines(routes: readonly RouteCoverage[], shownMax: number): string[] {
  const open = routes.filter(({ status }) => status !== "tested");
  const rows = groupsOf(open, ({ route, status, reason }) => (open.length > shownMax ? status + reason : route)).map(
    ([first, ...others]) => ({
      ...first!,
      route: first!.route + (others.length === 0 ? "" : ` and ${others.length} more`),
    }),
  );
  const width = Math.max(...rows.map(({ route }) => route.length));
  return rows.map(({ route, status, reason }) => `  ${status.padEnd(8)}  ${route.padEnd(width)}  ${reason}`);
}

function groupsOf<T>(items: readonly T[], keyOf: (item: T) => string): T[][] {
  return [...new Set(items.map(keyOf))].map((key) => items.filter((item) => keyOf(item) === key));
}

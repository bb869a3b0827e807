/**
 * Formats the line of a passing campaign's summary that names the public functions of packages that were never called.
 */
import type { ScenarioReport } from "../../campaign/summary/aggregate.ts";
import { counted } from "./style.ts";

const NAMES_MAX = 16;

export function uncalledLine(scenarios: readonly Pick<ScenarioReport, "tested">[], isVerbose = false): string[] {
  const all = scenarios.flatMap(({ tested }) => Object.entries(tested?.functions ?? {}));
  const called = all.flatMap(([name, count]) => (count > 0 ? name : []));
  // List the methods of classes that were used first, and shorter names before longer ones, since those are usually the
  // main functions.
  const rank = (name: string): number => {
    const [owner, method = ""] = name.split(/\.(?=\w+$)/);
    const isUsed = called.some((each) => each.startsWith(`${owner}.`));
    return isUsed && method ? method.length : name.length + (method ? 200 : 100);
  };
  const names = [...new Set(all.map(([name]) => name))].filter((name) => !called.includes(name));
  const packages = new Set(names.map((name) => name.split(" ")[0]));
  const parts = [...packages].map((name) => {
    const own = names.filter((each) => each.startsWith(`${name} `)).sort((x, y) => rank(x) - rank(y));
    const shown = own.slice(0, isVerbose ? undefined : Math.ceil(NAMES_MAX / packages.size));
    const more = own.length > shown.length ? ` and ${own.length - shown.length} more` : "";
    return `${shown.map((each) => each.split(" ")[1]).join(", ")}${more} of ${name}`;
  });
  const runs = scenarios.reduce((sum, { tested }) => sum + (tested?.measuredRuns ?? 0), 0);
  return parts.length === 0 ? [] : [`not called in ${counted(runs, "sampled run")} (add actions): ${parts.join("; ")}`];
}

/** The values of settings with `isCovered` that no run of a campaign had. */
import type { Scenario } from "../../run/scenario.ts";
import { coveredSettings } from "../../run/settings.ts";
import type { Gap, ScenarioReport } from "./aggregate.ts";
import type { Conclusion } from "./conclude.ts";

export function undrawnValues(report: ScenarioReport, { leftOut }: Conclusion, scenario?: Scenario): Gap[] {
  const drawn = report.tested?.values;
  const fixed = leftOut?.fixed;
  if (scenario === undefined || drawn === undefined || fixed === undefined || report.failed > 0) return [];
  return coveredSettings(scenario).flatMap(({ name, values }) => {
    const missing = values.filter((value) => drawn[`${name}=${value}`] === undefined);
    if (missing.length === 0 || fixed.includes(name)) return [];
    return { text: `${report.name} with ${name}=${missing.join(", ")}`, isUnknown: false };
  });
}

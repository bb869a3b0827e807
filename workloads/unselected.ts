/** Lists what the runs of a ready workload leave untested. */
import type { Definition } from "./definition.ts";
import type { LeftOut } from "./stress.ts";
import { CALLS_SUCCEED } from "../run/workload-names.ts";

/**
 * Returns what a campaign reports as untested: defaults that the test has turned off, and variations that no
 * seed drew.
 */
export function unselected(definition: Definition<never>, ofStress: LeftOut): LeftOut {
  const { stress = true } = definition;
  const drawn = ofStress.flatMap(({ what, unless }) => {
    // If the test sets `calls`, no seed draws a run with `hasBulk`, so advising more seeds would not help.
    const how = unless === "hasBulk" && definition.calls !== undefined ? "remove calls" : "more seeds";
    return stress && unless !== undefined ? { what: `${what} (${how}, or --set ${unless}=true)`, unless } : [];
  });
  const unstressed = stress || ofStress.length === 0 ? [] : [ofStress.map(({ what }) => what).join(", ")];
  return [
    ...drawn,
    ...unstressed.map((all) => ({ what: `${all} (stress: true)` })),
    { what: "errors and hangs without faults (more seeds, or --set hasFaults=false)", unless: CALLS_SUCCEED },
  ];
}

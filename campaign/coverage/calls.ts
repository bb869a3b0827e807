/** In a worker's first runs of each workload, V8 notes which functions of the imported packages are called. */
import { type Profiler, Session } from "node:inspector";
import type { Tested } from "../../run/result.ts";
import { guestScriptsByName, importedPackages } from "../../runtime/guest-scripts.ts";
import { post } from "./collector.ts";
import { type Counted, publicFunctions } from "./public-functions.ts";

/** While V8 counts, it optimizes less and keeps more memory. */
const RUNS = { measuredMax: 12, idleMax: 3 };

const counted = new Map<string, Counted>();
const measured = new Map<string, number>();
let session: Session | null = null;
let idleRuns = 0;

/** To be called after each run, with its scenario if it counts. The first only shows that there is a package. */
export function measureCalls(scenario: string | null): Pick<Tested, "functions" | "measuredRuns"> {
  const packages = [...importedPackages.values()].filter(({ exports }) => exports !== undefined);
  if (scenario === null || packages.length === 0 || measured.get(scenario) === RUNS.measuredMax) {
    if (++idleRuns >= RUNS.idleMax) session = session?.disconnect() ?? null;
    return {};
  }
  idleRuns = 0;
  if (session === null) {
    session = new Session();
    session.connect();
    post(session, "Profiler.enable");
    // Without counts, V8 never reports a function that it had compiled before, and that the next run does not call.
    // With counts of functions alone, it turns its optimizer off.
    post(session, "Profiler.startPreciseCoverage", { callCount: true, detailed: true });
    return {};
  }
  measured.set(scenario, (measured.get(scenario) ?? 0) + 1);
  // V8 resets its counts at each report, so this adds up the runs of the process.
  for (const script of post<Profiler.TakePreciseCoverageReturnType>(session, "Profiler.takePreciseCoverage").result) {
    const guest = guestScriptsByName.get(script.url.replace("file://", ""));
    if (guest === undefined) continue;
    for (const { functionName, ranges } of script.functions) {
      const { startOffset, endOffset, count } = ranges[0]!; // the whole function
      const text = guest.code.slice(startOffset - guest.offset, endOffset - guest.offset);
      const isCalled = count > 0 || counted.get(text)?.isCalled === true;
      counted.set(text, { name: functionName.split(".").at(-1)!, file: guest.file, isCalled });
    }
  }
  const all = packages.flatMap((it) =>
    [...publicFunctions(it, counted)].map(([name, is]) => [`${it.name} ${name}`, +is]),
  );
  return { functions: Object.fromEntries(all), measuredRuns: 1 };
}

/**
 * Finds which functions of imported packages a test calls. With `--verbose` or `--coverage`, V8 counts the calls in
 * each worker's first runs of each scenario.
 */
import { type Profiler, Session } from "node:inspector";
import type { Tested } from "../../run/result.ts";
import { guestScriptsByName, importedPackages, ownModules } from "../../runtime/guest-bridge/guest-scripts.ts";
import { post } from "./collector.ts";
import { type Counted, publicFunctions } from "./public-functions.ts";
import { forgettable } from "../../runtime/user-code/reload.ts";

/**
 * Limits on counting calls, during which V8 optimizes less and uses more memory. At most `measuredMax` runs are
 * measured per scenario, and counting stops after `idleMax` unmeasured runs in a row.
 */
const RUNS = { measuredMax: 12, idleMax: 3 };

/**
 * For each scenario, the number of runs measured and the functions that V8 has reported, keyed by their source text.
 */
const measured = forgettable(new Map<string, { runs: number; readonly counted: Map<string, Counted> }>());
let session: Session | null = null;
let idleRuns = 0;

/**
 * Returns which public functions of imported packages have been called. Call it after each run, with the scenario's
 * name, or null if the run should not be measured. `taken` has V8's counts if code coverage has already read them.
 * Otherwise the first run that imports a package only starts the counting.
 */
export function measureCalls(
  scenario: string | null,
  taken?: readonly Profiler.ScriptCoverage[],
): Pick<Tested, "functions" | "measuredRuns"> {
  // Read the counts even after an unmeasured run, because reading is what resets them.
  const scripts =
    taken ?? (session && post<Profiler.TakePreciseCoverageReturnType>(session, "Profiler.takePreciseCoverage").result);
  const ownCode = [...ownModules].map((name) => guestScriptsByName.get(name)?.code).join("\n");
  // Keep only the packages that the test's own code names. Another scenario may have imported a package that is only an
  // indirect dependency here.
  const packages = [...importedPackages.values()].filter(
    ({ name, exports }) => exports !== undefined && [`"${name}"`, `'${name}'`].some((each) => ownCode.includes(each)),
  );
  const own = measured.get(scenario ?? "") ?? { runs: 0, counted: new Map<string, Counted>() };
  if (scenario === null || packages.length === 0 || own.runs === RUNS.measuredMax) {
    if (++idleRuns >= RUNS.idleMax) session = session?.disconnect() ?? null;
    return {};
  }
  idleRuns = 0;
  if (scripts === null) {
    session = startCounting();
    return {};
  }
  measured.set(scenario, { ...own, runs: own.runs + 1 });
  addCounts(own.counted, scripts);
  const usage = { counted: own.counted, words: new Set(ownCode.match(/\w+/g)) };
  const functions: { [name: string]: number } = {};
  for (const each of packages)
    for (const [name, isCalled] of publicFunctions(each, usage)) {
      // Use the package's name without a subpath, since its subpaths export the same functions.
      const key = `${/^(?:@[^/]+\/)?[^/]+/.exec(each.name)![0]} ${name}`;
      functions[key] ||= Number(isCalled);
    }
  return { functions, measuredRuns: 1 };
}

function startCounting(): Session {
  const started = new Session();
  started.connect();
  post(started, "Profiler.enable");
  // Both options are needed. Without `callCount`, V8 never reports a function that it compiled earlier and that the
  // next run does not call. Without `detailed`, V8 turns its optimizer off.
  post(started, "Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return started;
}

function addCounts(counted: Map<string, Counted>, scripts: readonly Profiler.ScriptCoverage[]): void {
  for (const script of scripts) {
    const guest = guestScriptsByName.get(script.url.replace("file://", ""));
    if (guest === undefined) continue;
    for (const { functionName, ranges } of script.functions) {
      const { startOffset, endOffset, count } = ranges[0]!; // the first range covers the whole function
      const text = guest.code.slice(startOffset - guest.offset, endOffset - guest.offset);
      const isCalled = count > 0 || counted.get(text)?.isCalled === true;
      counted.set(text, { name: functionName.split(".").at(-1)!, file: guest.file, isCalled });
    }
  }
}

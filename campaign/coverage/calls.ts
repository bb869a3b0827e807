/**
 * With `--verbose` or `--coverage`, V8 notes which functions of the imported packages are called in a worker's first
 * runs of each workload.
 */
import { type Profiler, Session } from "node:inspector";
import type { Tested } from "../../run/result.ts";
import { guestScriptsByName, importedPackages, ownModules } from "../../runtime/guest-bridge/guest-scripts.ts";
import { post } from "./collector.ts";
import { type Counted, publicFunctions } from "./public-functions.ts";
import { forgettable } from "../../runtime/user-code/reload.ts";

/** While V8 counts, it optimizes less and keeps more memory. */
const RUNS = { measuredMax: 12, idleMax: 3 };

/** By scenario: its measured runs, and the functions by their source text. */
const measured = forgettable(new Map<string, { runs: number; readonly counted: Map<string, Counted> }>());
let session: Session | null = null;
let idleRuns = 0;

/**
 * To be called after each run, with its scenario if it counts. `taken` are the run's counts, if code coverage has read
 * them. Otherwise the first run only shows that there is a package.
 */
export function measureCalls(
  scenario: string | null,
  taken?: readonly Profiler.ScriptCoverage[],
): Pick<Tested, "functions" | "measuredRuns"> {
  // V8 resets its counts at each report, so those of a run that does not count are read too.
  const scripts =
    taken ?? (session && post<Profiler.TakePreciseCoverageReturnType>(session, "Profiler.takePreciseCoverage").result);
  const ownCode = [...ownModules].map((name) => guestScriptsByName.get(name)?.code).join("\n");
  // Another scenario may have imported what is here only the dependency of a package.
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
      // The subpaths of a package lead to the same functions.
      const key = `${/^(?:@[^/]+\/)?[^/]+/.exec(each.name)![0]} ${name}`;
      functions[key] ||= Number(isCalled);
    }
  return { functions, measuredRuns: 1 };
}

function startCounting(): Session {
  const started = new Session();
  started.connect();
  post(started, "Profiler.enable");
  // Without counts, V8 never reports a function that it had compiled before, and that the next run does not call.
  // With counts of functions alone, it turns its optimizer off.
  post(started, "Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return started;
}

function addCounts(counted: Map<string, Counted>, scripts: readonly Profiler.ScriptCoverage[]): void {
  for (const script of scripts) {
    const guest = guestScriptsByName.get(script.url.replace("file://", ""));
    if (guest === undefined) continue;
    for (const { functionName, ranges } of script.functions) {
      const { startOffset, endOffset, count } = ranges[0]!; // the whole function
      const text = guest.code.slice(startOffset - guest.offset, endOffset - guest.offset);
      const isCalled = count > 0 || counted.get(text)?.isCalled === true;
      counted.set(text, { name: functionName.split(".").at(-1)!, file: guest.file, isCalled });
    }
  }
}

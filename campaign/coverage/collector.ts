/** Reads V8's block counters in a runner. Nothing is instrumented, so a run executes the same code as without it. */
import { createHash } from "node:crypto";
import { type Debugger, type Profiler, Session } from "node:inspector";
import { guestScriptOf } from "../../runtime/guest-bridge/guest-scripts.ts";
import { stepsOf } from "./counts.ts";
import { guestOriginOf, originOf, type ScriptCounts } from "./script.ts";
import { isSelected, type Selection } from "./selection.ts";

/** V8 counts only in code that it compiles after this object is created. */
export class Collector {
  readonly #session: Session = new Session();
  /** Scripts that were compiled since the last call of `take`. */
  #parsed: Debugger.ScriptParsedEventDataType[] = [];
  /** The scripts that hold selected files, by script id. `offset`: where their code begins, after a guest's wrapper. */
  readonly #scripts = new Map<string, { readonly key: string; readonly offset: number }>();
  /** What the last call of `take` has read, of all scripts. */
  latest: readonly Profiler.ScriptCoverage[] = [];

  constructor() {
    this.#session.connect();
    this.#session.on("Debugger.scriptParsed", ({ params }) => {
      if (params.url !== "" && !params.url.startsWith("node:")) this.#parsed.push(params);
    });
    // Only the debugger knows the text that a loader gave to V8. It stays enabled: disabling it discards the counters.
    post(this.#session, "Debugger.enable");
    post(this.#session, "Debugger.setSkipAllPauses", { skip: true });
    post(this.#session, "Profiler.enable");
    post(this.#session, "Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  }

  /** What was executed since the last call. The selection must be the same in every call. */
  take(selection: Selection): ScriptCounts[] {
    const counts = this.#newScripts(selection);
    this.latest = post<Profiler.TakePreciseCoverageReturnType>(this.#session, "Profiler.takePreciseCoverage").result;
    for (const { scriptId, functions } of this.latest) {
      const script = this.#scripts.get(scriptId);
      if (script === undefined) continue;
      const steps = stepsOf(functions.flatMap(({ ranges }) => ranges));
      counts.push({ key: script.key, steps: steps.map(([at, change]) => [Math.max(0, at - script.offset), change]) });
    }
    return counts;
  }

  #newScripts(selection: Selection): ScriptCounts[] {
    return this.#parsed.splice(0).flatMap(({ scriptId, url, sourceMapURL = "" }) => {
      const guest = guestScriptOf(sourceMapURL);
      const isWanted = (file: string): boolean => isSelected(selection, file);
      const origin = guest === undefined ? originOf(url, sourceMapURL, isWanted) : guestOriginOf(guest, isWanted);
      if (origin === null) return [];
      const code =
        guest?.code ??
        post<Debugger.GetScriptSourceReturnType>(this.#session, "Debugger.getScriptSource", {
          scriptId,
        }).scriptSource;
      const key = createHash("sha256").update(origin.files.join("\0")).update(code).digest("hex");
      this.#scripts.set(scriptId, { key, offset: guest?.offset ?? 0 });
      return [{ key, script: { ...origin, code }, steps: [] }];
    });
  }
}

/** A session in the same thread answers before `post` returns. */
export function post<Result>(session: Session, method: string, parameters: object = {}): Result {
  let answer: { error: Error | null; result: unknown } = {
    error: new Error(`${method} got no answer`),
    result: null,
  };
  session.post(method, parameters, (error, result) => {
    answer = { error, result };
  });
  if (answer.error !== null) throw answer.error;
  return answer.result as Result;
}

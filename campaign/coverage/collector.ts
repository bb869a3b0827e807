/**
 * Reads V8's block coverage counters in a worker process. No code is instrumented, so measuring does not change a run.
 */
import { createHash } from "node:crypto";
import { type Debugger, type Profiler, Session } from "node:inspector";
import { guestScriptOf } from "../../runtime/guest-bridge/guest-scripts.ts";
import { stepsOf } from "./counts.ts";
import { guestOriginOf, originOf, type ScriptCounts } from "./script.ts";
import { isSelected, type Selection } from "./selection.ts";

/** Collects V8's coverage counts. V8 counts only in code that it compiles after this object is created. */
export class Collector {
  readonly #session: Session = new Session();
  /** Scripts that were compiled since the last call of `take`. */
  #parsed: Debugger.ScriptParsedEventDataType[] = [];
  /**
   * The scripts that contain selected files, by script id. `offset` is where the code begins after a guest module's
   * wrapper.
   */
  readonly #scripts = new Map<string, { readonly key: string; readonly offset: number }>();
  /** V8's counts for all scripts, as read by the latest call of `take`. */
  latest: readonly Profiler.ScriptCoverage[] = [];

  constructor() {
    this.#session.connect();
    this.#session.on("Debugger.scriptParsed", ({ params }) => {
      if (params.url !== "" && !params.url.startsWith("node:")) this.#parsed.push(params);
    });
    // Enable the debugger, which alone knows the text that a loader gave to V8. Never disable it, since that discards
    // the counters.
    post(this.#session, "Debugger.enable");
    post(this.#session, "Debugger.setSkipAllPauses", { skip: true });
    post(this.#session, "Profiler.enable");
    post(this.#session, "Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  }

  /** Returns the execution counts since the previous call. `selection` must be the same in every call. */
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

/** Calls an inspector method synchronously. This works because a session in the same thread responds immediately. */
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

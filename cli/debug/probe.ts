/**
 * Finds the code that an event executes, by V8's block counters, and where breakpoints would catch it. Stepping into the
 * event would be too slow: V8 cannot skip the part of Node's library that is in its snapshot.
 */
import { type Debugger, type Profiler, Session } from "node:inspector";
import { SourceMap } from "node:module";
import { post } from "../../campaign/coverage/collector.ts";
import { type Origin, originOf } from "../../campaign/coverage/script.ts";
import type { Scenario } from "../../run/scenario.ts";
import { guestScriptOf } from "../../runtime/guest-bridge/guest-scripts.ts";
import { type Moment, withEvents } from "./events.ts";

export type Executed = Moment & { readonly scripts: readonly Profiler.ScriptCoverage[] };

export type IsWanted = (file: string, isOfGuest: boolean) => boolean;

/** A block is entered at its first position. The others stand in where V8 has merged it with the next. */
const POSITIONS_OF_BLOCK = 4;

/** V8 counts only in code that it compiles after this object is created. */
export class Probe {
  readonly #session: Session = new Session();
  readonly #parsed: Map<string, Debugger.ScriptParsedEventDataType> = new Map();

  constructor() {
    this.#session.connect();
    this.#session.on("Debugger.scriptParsed", ({ params }) => void this.#parsed.set(params.scriptId, params));
    post(this.#session, "Debugger.enable");
    post(this.#session, "Debugger.setSkipAllPauses", { skip: true });
    post(this.#session, "Profiler.enable");
    post(this.#session, "Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  }

  /** Executes the run once. The result is in the order of `events`, without those that the run does not have. */
  async executed(
    scenario: Scenario,
    run: (scenario: Scenario) => Promise<unknown>,
    events: readonly number[],
  ): Promise<readonly Executed[]> {
    const found = new Map<number, Executed>();
    let open: Moment | null = null;
    const onEvent = (moment: Moment | null): void => {
      const next = moment !== null && events.includes(moment.event) ? moment : null;
      if (open === null && next === null) return;
      const { result } = post<Profiler.TakePreciseCoverageReturnType>(this.#session, "Profiler.takePreciseCoverage");
      if (open !== null) found.set(open.event, { ...open, scripts: result });
      open = next;
    };
    await run(withEvents(scenario, onEvent));
    return events.flatMap((event) => found.get(event) ?? []);
  }

  /** The beginnings of the executed blocks in wanted files. The event reaches one of them before any other such code. */
  entries({ scripts }: Executed, isWanted: IsWanted): readonly Debugger.Location[] {
    return scripts.flatMap(({ scriptId, functions }) => {
      const { url = "", sourceMapURL = "" } = this.#parsed.get(scriptId) ?? {};
      const isOfGuest = guestScriptOf(sourceMapURL) !== undefined;
      const origin = originOf(url, sourceMapURL, (file) => isWanted(file, isOfGuest));
      if (origin === null) return [];
      const isInSource = sourceTest(origin);
      const { scriptSource } = post<Debugger.GetScriptSourceReturnType>(this.#session, "Debugger.getScriptSource", {
        scriptId,
      });
      const lineStarts = [
        0,
        ...[...scriptSource.matchAll(/\r\n?|[\n\u2028\u2029]/g)].map((end) => end.index + end[0].length),
      ];
      const at = (offset: number): Debugger.Location => {
        const lineNumber = lineStarts.findLastIndex((start) => start <= offset);
        return { scriptId, lineNumber, columnNumber: offset - lineStarts[lineNumber]! };
      };
      const blocks = functions.flatMap(({ ranges }) => ranges).filter(({ count }) => count > 0);
      return blocks.flatMap(({ startOffset, endOffset }) => {
        const range = { start: at(startOffset), end: at(endOffset), restrictToFunction: true };
        const { locations } = post<Debugger.GetPossibleBreakpointsReturnType>(
          this.#session,
          "Debugger.getPossibleBreakpoints",
          range,
        );
        return locations.filter(isInSource).slice(0, POSITIONS_OF_BLOCK);
      });
    });
  }

  close(): void {
    this.#session.disconnect();
  }
}

/** Compilers and the loader of guests add code that has no place in the source. */
function sourceTest({ map }: Origin): (location: Debugger.Location) => boolean {
  const parsed = map && new SourceMap(map as never);
  return ({ lineNumber, columnNumber = 0 }) => {
    const entry = parsed?.findEntry(lineNumber, columnNumber);
    if (entry === undefined) return true;
    return "originalSource" in entry && entry.originalSource !== undefined && entry.generatedLine === lineNumber;
  };
}

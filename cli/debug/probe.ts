/**
 * Uses V8's block coverage to find the code that a simulator event executes, and the breakpoint locations in that code.
 * Stepping into the event would be too slow, because V8 cannot skip the part of Node's library that is in its snapshot.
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

/**
 * Number of breakpoint locations used at the start of each executed block. The first normally suffices; the others are
 * fallbacks in case V8 has merged it with the next.
 */
const POSITIONS_OF_BLOCK = 4;

/**
 * Measures which code each simulator event executes. V8 counts only in code that it compiles after the probe is
 * created.
 */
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

  /**
   * Executes the run once, and returns the code coverage of each of `events`, in that order. Omits events that the run
   * does not have.
   */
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

  /**
   * Returns breakpoint locations at the start of each block that the event executed in a file accepted by `isWanted`.
   * The event reaches one of these locations before any other code in those files.
   */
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

/**
 * Returns a test for whether a location maps to the original source. Compilers and the guest loader add code that does
 * not.
 */
function sourceTest({ map }: Origin): (location: Debugger.Location) => boolean {
  const parsed = map && new SourceMap(map as never);
  return ({ lineNumber, columnNumber = 0 }) => {
    const entry = parsed?.findEntry(lineNumber, columnNumber);
    if (entry === undefined) return true;
    return "originalSource" in entry && entry.originalSource !== undefined && entry.generatedLine === lineNumber;
  };
}

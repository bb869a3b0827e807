/**
 * Extracts source locations from stack traces, to show where in the user's code or the system under test something
 * happened.
 */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { showValue } from "../nemesis/issue.ts";
import { type Frame, frameAt } from "../runtime/user-code/caller.ts";
import { guestCallSite } from "../runtime/engine/event-hooks.ts";
import { layerOf } from "../runtime/sources/layers.ts";

/** Seedbed's root directory. Files outside it and outside node_modules count as the user's code. */
const TOOL = path.dirname(path.dirname(fileURLToPath(import.meta.url)));

/** Describes a thrown value in one line, such as "TypeError: x is not a function (register.scenario.ts:12:9)". */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return showValue(error);
  const place = placeOf(error);
  const message = error.message.split("\n").slice(0, 3).join(" ");
  return `${error.name}: ${message}${place === null ? "" : ` (${place})`}`;
}

/**
 * Returns "file:line:column" of an error's innermost frame in the user's code, or else in a built-in scenario or
 * system. Returns null if there is no such frame.
 */
export function placeOf(error: Error): string | null {
  const frames = framesOf(error);
  const found = frames.find(isOfUser) ?? frames.find(isOfContent);
  return found === undefined ? null : `${shownPath(found.file)}:${found.line}:${found.column}`;
}

/**
 * Returns the "file:line" that called into the simulator, or null if that is not the user's code. Call it from a
 * listener of the simulator.
 */
export function callingUserCode(): string | null {
  const isSimulator = (frame?: Frame): boolean => frame !== undefined && nameOf(frame).startsWith("sim/");
  const caller = framesOf(new Error()).find((frame, i, all) => isSimulator(all[i - 1]) && !isSimulator(frame));
  return caller !== undefined && isOfUser(caller) ? `${shownPath(caller.file)}:${caller.line}` : null;
}

/**
 * The number of stack frames shown for a call site. A system sends through its own transport layers, so the innermost
 * frame alone would always be the same.
 */
const CALLERS_SHOWN = 3;
/**
 * Maximum number of stack frames to capture. A guest program's own code can be many frames away, behind its packages
 * and Node's library.
 */
const FRAMES_MAX = 50;
/** Matches Seedbed's files that only observe a built-in system, and so are not code under test. */
const OBSERVER_FILES = /^(checkers\/|(scenarios|systems)\/.*\/(tap|observation)\.[jt]s$)/;
/** Matches the files of a nested host, which only forward the calls of the code under test. */
const NESTED_HOST_FILES = /^systems\/kit\/nested-(disk|host|life|net)\./;
/** Matches the files through which a built-in scenario reports its own calls and checks. */
const SCENARIO_REPORTS = /^scenarios\/.*\/observation\.[jt]s$/;
/**
 * Matches the source files of the RPC and journal helpers, which only relay the user's calls, and those of Seedbed's
 * own servers. If a stack has a frame in one of these files, none of its frames in systems/kit counts as code under
 * test.
 */
const RELAY_FILES = /^(systems\/kit\/(rpc|json-journal)\.|servers\/)/;

/** Returns a predicate for whether a frame of this stack belongs to the code under test. */
function underTestIn(stack: readonly Frame[]): (frame: Frame) => boolean {
  const isRelayed = stack.some((frame) => RELAY_FILES.test(nameOf(frame)));
  return (frame) =>
    isOfContent(frame) &&
    !OBSERVER_FILES.test(nameOf(frame)) &&
    !NESTED_HOST_FILES.test(nameOf(frame)) &&
    !(isRelayed && nameOf(frame).startsWith("systems/kit/"));
}

/**
 * Returns a function that names the code under test which called the simulator, innermost first, as in "transport.ts:40
 * < node.ts:212". It caches its results by stack, because resolving source maps costs more than the rest of a run.
 */
export function callSites(): (depth?: number) => string | undefined {
  const known = new Map<string, readonly string[]>();
  return (depth = CALLERS_SHOWN) => {
    const ofGuest = guestCallSite();
    if (ofGuest !== undefined) return ofGuest();
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = FRAMES_MAX;
    const stack = rawStack();
    if (!known.has(stack)) known.set(stack, callersIn(new Error()));
    Error.stackTraceLimit = stackTraceLimit;
    return known.get(stack)!.slice(0, depth).join(" < ") || undefined;
  };
}

function rawStack(): string {
  const { prepareStackTrace } = Error;
  // Capture one more frame, to make up for the frame of this function.
  Error.stackTraceLimit++;
  Error.prepareStackTrace = (_error, sites) =>
    sites.map((site) => `${site.getFileName()}:${site.getPosition()}`).join();
  const { stack = "" } = new Error();
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit--;
  return stack;
}

function callersIn(error: Error): string[] {
  const frames = framesOf(error);
  // Skip the innermost frames, up to the simulator's: they are its listeners. In a patched copy of Seedbed, listeners
  // from the original would be mistaken for code under test.
  const simulator = frames.findIndex(({ file }) => file.startsWith(path.join(TOOL, "sim", path.sep)));
  const acting = frames.slice(simulator + 1).filter(underTestIn(frames));
  // Show frames of a built-in scenario only if there are no others, as when it acts as an operator, or if the
  // scenario reports its own call or check.
  const isOwnReport = frames.some((frame) => SCENARIO_REPORTS.test(nameOf(frame)));
  const ofSystem = acting.filter((frame) => !nameOf(frame).startsWith("scenarios/"));
  const callers = ofSystem.length > 0 && !isOwnReport ? ofSystem : acting;
  const shown = (file: string): string => (file.startsWith(TOOL + path.sep) ? nameOf({ file }) : shownPath(file));
  return callers.map(({ file, line }) => `${shown(file)}:${line}`);
}

function shownPath(file: string): string {
  const relative = path.relative(process.cwd(), file);
  return relative.startsWith("..") ? file : relative.replaceAll(path.sep, "/");
}

/** True if the error's stack has a frame in the user's code. */
export function isFromUserCode(error: unknown): error is Error {
  return error instanceof Error && framesOf(error).some(isOfUser);
}

/** True if the running function `callee` was called directly by the user's code. */
export function isCalledByUser(callee: (...args: never[]) => unknown): boolean {
  const { prepareStackTrace, stackTraceLimit } = Error;
  // Take only the file's name. A formatted stack would load source maps, or call the user's own formatter.
  Error.prepareStackTrace = (_error, [site]) => `at ${site?.getFileName()}:1:1`;
  Error.stackTraceLimit = 1;
  const holder = { stack: "" };
  Error.captureStackTrace(holder, callee);
  const frame = frameAt(holder.stack);
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return frame !== null && isOfUser(frame);
}

function isOfUser({ file }: Frame): boolean {
  return !file.startsWith(TOOL + path.sep) && !file.includes(`${path.sep}node_modules${path.sep}`);
}

/**
 * True unless the frame is in Seedbed's infrastructure or in a dependency. Built-in scenarios, systems and checkers
 * count, as does the user's code.
 */
function isOfContent(frame: Frame): boolean {
  const name = nameOf(frame);
  return layerOf(name)?.carries !== true && !name.startsWith("node_modules/");
}

function nameOf({ file }: Pick<Frame, "file">): string {
  return path.relative(TOOL, file).split(path.sep).join("/");
}

/** Returns "file:line" for each caller of the place where an error was created, innermost first. */
export function callersOf(error: Error): string[] {
  const lines = ownFramesOf(error).map(({ file, line }) => `${shownPath(file)}:${line}`);
  return [...new Set(lines)].slice(1);
}

/**
 * Returns an error's stack frames in the user's code, or else those in built-in scenarios and systems, innermost first.
 */
export function ownFramesOf(error: unknown): Frame[] {
  const frames = error instanceof Error ? framesOf(error) : [];
  return frames.filter(frames.some(isOfUser) ? isOfUser : isOfContent);
}

/**
 * Returns an error's stack frames in the code under test, innermost first, each as in "Leader.advance (leader.ts:40)".
 */
export function callsOf(error: Error): string[] {
  const isUnderTest = underTestIn(framesOf(error));
  return String(error.stack)
    .split("\n")
    .flatMap((text) => {
      const frame = frameAt(text);
      if (frame === null || !isUnderTest(frame)) return [];
      const name = /^\s*at (?:async )?(.*?) \(/.exec(text)?.[1] ?? "a callback";
      return `${name} (${frame.file.startsWith(TOOL + path.sep) ? nameOf(frame) : shownPath(frame.file)}:${frame.line})`;
    });
}

function framesOf(error: Error): Frame[] {
  return (error.stack ?? "").split("\n").flatMap((text) => frameAt(text) ?? []);
}

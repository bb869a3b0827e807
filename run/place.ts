/** Where in the user's code an error was made: a file, a line and a column out of its stack. */
import * as path from "node:path";
import { fileURLToPath } from "node:url";
import { showValue } from "../nemesis/issue.ts";
import { type Frame, frameAt } from "../runtime/user-code/caller.ts";
import { guestCallSite } from "../runtime/engine/event-hooks.ts";
import { layerOf } from "../runtime/sources/layers.ts";

/** Where the tool is: what lies outside is the user's. */
const TOOL = path.dirname(path.dirname(fileURLToPath(import.meta.url)));

/** "TypeError: x is not a function (register.scenario.ts:12:9)" */
export function describeThrown(error: unknown): string {
  if (!(error instanceof Error)) return showValue(error);
  const place = placeOf(error);
  const message = error.message.split("\n").slice(0, 3).join(" ");
  return `${error.name}: ${message}${place === null ? "" : ` (${place})`}`;
}

/**
 * The innermost frame in the user's code, else in a scenario or system that comes with the tool; null when there is
 * none.
 */
export function placeOf(error: Error): string | null {
  const frames = framesOf(error);
  const found = frames.find(isOfUser) ?? frames.find(isOfContent);
  return found === undefined ? null : `${shownPath(found.file)}:${found.line}:${found.column}`;
}

/** For a listener of the simulator: the place that called the simulator, or null unless that is the user's code. */
export function callingUserCode(): string | null {
  const isSimulator = (frame?: Frame): boolean => frame !== undefined && nameOf(frame).startsWith("sim/");
  const caller = framesOf(new Error()).find((frame, i, all) => isSimulator(all[i - 1]) && !isSimulator(frame));
  return caller !== undefined && isOfUser(caller) ? `${shownPath(caller.file)}:${caller.line}` : null;
}

/** A system sends through a layer or two of its own: the innermost frame alone would always be the same. */
const CALLERS_SHOWN = 3;
/** Below the code of a guest lie its packages and the library of Node. */
const FRAMES_MAX = 50;
/** The tool's files that only watch a built-in system. */
const BYSTANDER = /^(checkers\/|(scenarios|systems)\/.*\/(tap|observation)\.[jt]s$)/;
/** These only carry the user's calls, and so does the rest of the kit while it works for them. */
const CARRIER = /^systems\/kit\/(rpc|json-journal)\./;

/** Which frames of this stack are the code under test. */
function actingIn(stack: readonly Frame[]): (frame: Frame) => boolean {
  const isCarried = stack.some((frame) => CARRIER.test(nameOf(frame)));
  return (frame) =>
    isOfContent(frame) && !BYSTANDER.test(nameOf(frame)) && !(isCarried && nameOf(frame).startsWith("systems/kit/"));
}

/**
 * A function that says which code under test called the simulator: "transport.ts:40 < node.ts:212", the innermost first.
 * It remembers the stacks that it has seen, because to follow source maps costs more than the rest of a run.
 */
export function callSites(): () => string | undefined {
  const known = new Map<string, string | undefined>();
  return () => {
    const ofGuest = guestCallSite();
    if (ofGuest !== undefined) return ofGuest();
    const { stackTraceLimit } = Error;
    Error.stackTraceLimit = FRAMES_MAX;
    const stack = rawStack();
    if (!known.has(stack)) known.set(stack, callersIn(new Error()));
    Error.stackTraceLimit = stackTraceLimit;
    return known.get(stack);
  };
}

function rawStack(): string {
  const { prepareStackTrace } = Error;
  // One more, for the frame of this function.
  Error.stackTraceLimit++;
  Error.prepareStackTrace = (_error, sites) =>
    sites.map((site) => `${site.getFileName()}:${site.getPosition()}`).join();
  const { stack = "" } = new Error();
  Error.prepareStackTrace = prepareStackTrace;
  Error.stackTraceLimit--;
  return stack;
}

function callersIn(error: Error): string | undefined {
  const frames = framesOf(error);
  // Above the simulator are its listeners. For a patched copy of the tool, those of the original would pass for content.
  const simulator = frames.findIndex(({ file }) => file.startsWith(path.join(TOOL, "sim", path.sep)));
  const acting = frames.slice(simulator + 1).filter(actingIn(frames));
  // A built-in scenario is named only where it acts by itself, as an operator does.
  const ofSystem = acting.filter((frame) => !nameOf(frame).startsWith("scenarios/"));
  const callers = (ofSystem.length > 0 ? ofSystem : acting).slice(0, CALLERS_SHOWN);
  const shown = (file: string): string => (file.startsWith(TOOL + path.sep) ? nameOf({ file }) : shownPath(file));
  return callers.length === 0 ? undefined : callers.map(({ file, line }) => `${shown(file)}:${line}`).join(" < ");
}

function shownPath(file: string): string {
  const relative = path.relative(process.cwd(), file);
  return relative.startsWith("..") ? file : relative.replaceAll(path.sep, "/");
}

/** True when code of the user was running when the error was made. */
export function isFromUserCode(error: unknown): error is Error {
  return error instanceof Error && framesOf(error).some(isOfUser);
}

/** Whether the user's own code has called the function that is running. */
export function isCalledByUser(callee: (...args: never[]) => unknown): boolean {
  const holder = { stack: "" };
  Error.captureStackTrace(holder, callee);
  const frame = frameAt(holder.stack.split("\n")[1] ?? "");
  return frame !== null && isOfUser(frame);
}

function isOfUser({ file }: Frame): boolean {
  return !file.startsWith(TOOL + path.sep) && !file.includes(`${path.sep}node_modules${path.sep}`);
}

/** A scenario, system or checker that comes with the tool. */
function isOfContent(frame: Frame): boolean {
  const name = nameOf(frame);
  return layerOf(name)?.carries !== true && !name.startsWith("node_modules/");
}

function nameOf({ file }: Pick<Frame, "file">): string {
  return path.relative(TOOL, file).split(path.sep).join("/");
}

/** The lines that led to the place of an error, innermost first. */
export function callersOf(error: Error): string[] {
  const lines = ownFramesOf(error).map(({ file, line }) => `${shownPath(file)}:${line}`);
  return [...new Set(lines)].slice(1);
}

/** The frames in the user's code, or else in a built-in scenario or system, innermost first. */
export function ownFramesOf(error: unknown): Frame[] {
  const frames = error instanceof Error ? framesOf(error) : [];
  return frames.filter(frames.some(isOfUser) ? isOfUser : isOfContent);
}

/** The calls of the code under test in a stack, innermost first: "Leader.advance (leader.ts:40)". */
export function callsOf(error: Error): string[] {
  const isActing = actingIn(framesOf(error));
  return String(error.stack)
    .split("\n")
    .flatMap((text) => {
      const frame = frameAt(text);
      if (frame === null || !isActing(frame)) return [];
      const name = /^\s*at (?:async )?(.*?) \(/.exec(text)?.[1] ?? "a callback";
      return `${name} (${frame.file.startsWith(TOOL + path.sep) ? nameOf(frame) : shownPath(frame.file)}:${frame.line})`;
    });
}

function framesOf(error: Error): Frame[] {
  return (error.stack ?? "").split("\n").flatMap((text) => frameAt(text) ?? []);
}

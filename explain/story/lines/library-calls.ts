/**
 * Annotates each step of a guest program with the few library calls from its stack that distinguish it from other
 * steps.
 */
import { type LibraryCall, OWN } from "../../../runtime/guest-bridge/library-calls.ts";
import { typed } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { groupedBy } from "../state/schemas.ts";
import type { TracedLine } from "./sources.ts";

type Stack = readonly LibraryCall[];

const CALLS_MAX = 4;

/**
 * Returns the story with `calls` set on its steps. `isService` is true if the code under test is the user's own, rather
 * than the driver that it calls.
 */
export function withLibraryCalls(
  story: readonly TracedLine[],
  { libraryCalls, fileChanges = [], outcome }: Recording,
  isService: boolean,
): TracedLine[] {
  const ofRecords = chooserFor([...(libraryCalls?.values() ?? [])]);
  const ofFiles = chooserFor([...new Set(fileChanges.map(({ stack = [] }) => stack))], true);
  return story.map(({ at = -1, stack, ...line }) => {
    const [all, choose] = stack === undefined ? [libraryCalls?.get(at), ofRecords] : [stack, ofFiles];
    if (line.step === null || all === undefined) return line;
    const record = typed(outcome.trace)[at];
    const added = all.filter(({ library }) => library !== OWN);
    // A command that the user's code passed directly to a driver is self-explanatory, so it needs at most one call.
    const isRequest = record?.action === "net.write" && record.data.requests && record.data.code !== undefined;
    const isDirect = isRequest && new Set(added.map(libraryOf)).size === 1;
    // Only Go programs list the user's own calls, because a step of a Node program already names the user's line.
    const own = all.filter((call) => call.library === OWN && isGo(call));
    const chosen = isDirect
      ? added.slice(0, isService ? 0 : 1)
      : added.length > 0
        ? choose(added)
        : own.slice(0, CALLS_MAX);
    const calls = [...new Set(chosen.map((call) => call.text()))];
    return calls.length === 0
      ? line
      : { ...line, step: { ...line.step, calls, isSent: record?.action.startsWith("net.") === true } };
  });
}

/**
 * Returns a function that reduces a stack to a few calls of the library under test, and one call of the driver and of
 * each library that wraps it.
 *
 * The library under test is the outermost library that the user's code ever calls. If there is none, Go uses the
 * outermost library. Node uses the library with the most distinct call paths, since a transport or helper takes the
 * same few paths whatever it carries.
 */
function chooserFor(stacks: readonly Stack[], isDeep = false): (stack: Stack) => Stack {
  const distinct = [...new Map(stacks.map((stack) => [stack.map(({ key }) => key).join(), stack])).values()];
  const called = new Set(
    distinct.flatMap((stack) => stack.filter((_, i) => stack[i + 1]?.library === OWN).map(libraryOf)),
  );
  const counts = groupedBy(
    distinct.flatMap((stack) => [...new Set(stack.flatMap(({ library, key }) => [library, key]))]),
    (name) => name,
  );
  const countOf = (name: string): number => counts.get(name)!.length;
  // True for a call that occurs in most of its library's stacks, such as the write to its socket.
  const isPlumbing = ({ library, key }: LibraryCall): boolean =>
    countOf(key) > 2 && 2 * countOf(key) > countOf(library);
  const pathsOf = (name: string): number => new Set(distinct.map((stack) => pathIn(stack, name)).filter(Boolean)).size;
  return (stack) => {
    // If a delivered message triggers a reply, the transport library is at both ends of the stack. Only the inner end
    // counts.
    const names = stack.map(libraryOf).filter((name, i, all) => i === 0 || name !== all[0]);
    const other =
      isDeep || isGo(stack[0]!) ? names.at(-1)! : names.reduce((x, y) => (pathsOf(y) >= pathsOf(x) ? y : x));
    const tested = names.findLast((name) => called.has(name)) ?? other;
    const distinctiveCallsOf = (name: string): Stack => {
      // A stack continues with the stack that scheduled it, which often repeats the same functions. Keep each function
      // once.
      const ofLibrary = stack.filter(({ library }) => library === name);
      const own = [...groupedBy(ofLibrary, (call) => call.name || call.key).values()].map(([call]) => call!);
      const first = own.findIndex((call) => !isPlumbing(call));
      return own.slice(Math.max(0, first));
    };
    // Show one call of the innermost library, such as a database driver, and one of each library that calls it. A
    // package that wraps the driver is thus named even if it is not the library under test. Helpers of the driver are
    // not shown.
    const outer = stack.slice(stack.findLastIndex(({ library }) => library === names[0])).map(libraryOf);
    const others = [...new Set(outer)].filter((name) => name !== tested).slice(0, CALLS_MAX - 1);
    const shown = new Set([
      ...others.map((name) => distinctiveCallsOf(name)[0]),
      ...distinctiveCallsOf(tested).slice(0, CALLS_MAX - others.length),
    ]);
    return stack.filter((call) => shown.has(call));
  };
}

/** Returns the innermost run of consecutive calls of library `name` in the stack, as one string. */
function pathIn(stack: Stack, name: string): string {
  const end = stack.findIndex(({ library }, i) => library === name && stack[i + 1]?.library !== name);
  return `${stack.slice(0, end + 1).flatMap(({ library, key }) => (library === name ? key : []))}`;
}

function isGo({ key }: LibraryCall): boolean {
  return key.includes(".go:");
}

function libraryOf({ library }: LibraryCall): string {
  return library;
}

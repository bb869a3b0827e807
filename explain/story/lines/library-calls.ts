/** Gives the steps of guests the few calls of their libraries that distinguish one step from another. */
import { type LibraryCall, OWN } from "../../../runtime/guest-bridge/library-calls.ts";
import { typed } from "../../../sim/trace-records.ts";
import type { Recording } from "../../reruns/recording.ts";
import { groupedBy } from "../state/habits.ts";
import type { TracedLine } from "./sources.ts";

type Stack = readonly LibraryCall[];

const CALLS_MAX = 4;

/** `isService`: the code under test is the user's own, and not the driver that it calls. */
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
    // A command that the user's code has given to a driver speaks for itself.
    const isRequest = record?.action === "net.write" && record.data.requests && record.data.code !== undefined;
    const isDirect = isRequest && new Set(added.map(libraryOf)).size === 1;
    // A step of a Node program names the user's line anyway.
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
 * Of a stack, the chooser keeps a few calls of the library under test, and one of the driver below it. That library is
 * the outermost that the user's code ever calls. Without one it is the outermost in Go. In Node it is the one
 * that stacks cross on the most paths, since a transport or a helper takes the same few whatever it carries.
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
  // A call that most of a library's stacks have, such as the one that writes to its socket.
  const isPlumbing = ({ library, key }: LibraryCall): boolean =>
    countOf(key) > 2 && 2 * countOf(key) > countOf(library);
  const pathsOf = (name: string): number => new Set(distinct.map((stack) => pathIn(stack, name)).filter(Boolean)).size;
  return (stack) => {
    // A transport is at both ends of a stack when a message that it delivers is answered. Only the inner end counts.
    const names = stack.map(libraryOf).filter((name, i, all) => i === 0 || name !== all[0]);
    const other =
      isDeep || isGo(stack[0]!) ? names.at(-1)! : names.reduce((x, y) => (pathsOf(y) >= pathsOf(x) ? y : x));
    const tested = names.findLast((name) => called.has(name)) ?? other;
    const tellingOf = (name: string): Stack => {
      // A stack goes on with the one that scheduled it, which often has the same functions again.
      const ofLibrary = stack.filter(({ library }) => library === name);
      const own = [...groupedBy(ofLibrary, (call) => call.name || call.key).values()].map(([call]) => call!);
      const first = own.findIndex((call) => !isPlumbing(call));
      return own.slice(Math.max(0, first));
    };
    return [...(names[0] === tested ? [] : tellingOf(names[0]!).slice(0, 1)), ...tellingOf(tested)].slice(0, CALLS_MAX);
  };
}

/** The innermost consecutive calls of a library. */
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

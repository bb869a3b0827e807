/**
 * Identifies the operations of the built-in models that return a result.
 *
 * If a client reports only `ok`, the completion repeats the argument. Where a model would mistake that for a result,
 * the history must also have `result: null`.
 */
import type { PlainJson } from "./history.ts";

const QUERY = /^(read|get|generate|deq|dequeue|drain|poll|(pop|peek)(Front|Back|_front|_back)?)$/;

/**
 * True for a function, such as read or dequeue, whose completion carries a result rather than repeating the argument.
 */
export function isQuery(f: string): boolean {
  return QUERY.test(f);
}

/** True if some model would mistake this argument of `f` for a result if the completion repeated it. */
export function resemblesResult(f: string, argument: PlainJson): boolean {
  // In Jepsen's independent form the argument is [key, value].
  const value: PlainJson = Array.isArray(argument) && argument.length === 2 ? argument[1] : argument;
  switch (f) {
    case "generate":
      return true;
    case "inc":
    case "faa":
    case "append":
    case "acquire":
      return typeof value === "number";
    case "add":
    case "remove":
    case "contains":
      return typeof value === "boolean";
    default:
      return value !== null && isQuery(f);
  }
}

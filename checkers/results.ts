/**
 * Which operations of the built-in models return a result.
 *
 * When a client reports `ok` and nothing else, the completion repeats the argument. Where a model would take that for
 * the result, the history must also say `result: null`.
 */
import type { PlainJson } from "./history.ts";

const QUERY = /^(read|get|generate|deq|dequeue|drain|poll|(pop|peek)(Front|Back|_front|_back)?)$/;

/** True for a function whose completion carries a result and never the argument. */
export function isQuery(f: string): boolean {
  return QUERY.test(f);
}

/** True when some model would take this argument of `f`, repeated in the completion, for a result. */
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

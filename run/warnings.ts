/** Warnings about mistakes that make a run test something other than its author meant. */
import { fractions } from "../sim/random.ts";
import { callingUserCode } from "./place.ts";

let current: Set<string> | null = null;

/**
 * Adds a warning to the run that is executing. Of warnings with the same text before the first colon, only one is
 * reported.
 */
export function warn(text: string): void {
  current?.add(text);
}

/**
 * Collects warnings into `warnings` until the returned function is called: those passed to `warn`, and one for each
 * place where the user's code passes a fraction to a random stream.
 */
export function collectWarnings(warnings: Set<string>): () => void {
  const before = { listener: fractions.listener, current };
  const seen = new Set<string>();
  current = warnings;
  fractions.listener = (stream, method, ...values) => {
    // Check each stream and method only once, because taking a stack at every draw is too costly.
    if (seen.has(`${stream} ${method}`)) return;
    seen.add(`${stream} ${method}`);
    const place = callingUserCode();
    if (place === null) return;
    const meant = Math.round(values[0]! * (values[0]! < 1 ? 1_000_000 : 1));
    const remedy = meant > 0 ? `, such as ${String(meant).replace(/\B(?=(\d{3})+$)/g, "_")}` : "";
    const needs = method === "chance" ? `whole parts per million${remedy}` : "integers";
    warnings.add(`the draw at ${place}: random.${method}(${values.map(String).join(", ")}) needs ${needs}`);
  };
  return () => {
    fractions.listener = before.listener;
    current = before.current;
  };
}

const WARNINGS_MAX = 5;
const MORE = `there are more warnings than these ${WARNINGS_MAX}: fix them to see the others`;

/**
 * Returns at most five warnings, with one for each subject, which is the text before the first colon. The result does
 * not depend on their order.
 */
export function distinctWarnings(warnings: Iterable<string>): string[] {
  const subjectOf = (warning = ""): string => warning.split(": ")[0]!;
  const all = new Set(warnings);
  const wasCut = all.delete(MORE);
  const distinct = [...all].sort().filter((each, i, sorted) => subjectOf(each) !== subjectOf(sorted[i - 1]));
  return wasCut || distinct.length > WARNINGS_MAX ? [...distinct.slice(0, WARNINGS_MAX), MORE] : distinct;
}

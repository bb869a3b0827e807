/**
 * Supports Jepsen's "independent" histories, in which each value is a pair [key value] and each key is a separate
 * object.
 *
 * The form is detected from reads, whose invocations have the value [key nil]; a read of a single object never does. A
 * history without reads needs the option `independent`.
 */
import { keyText } from "../formats/jepsen.ts";
import { type HistoryEvent, HistoryError, type Operation, type PlainJson, show } from "../history.ts";

export const INDEPENDENT = {
  independent:
    "true: values are [key, value] pairs, each key an object of its own; absent: detected by reads of [key, null]",
};

const READS: ReadonlySet<string> = new Set(["read", "get"]);

/**
 * True if the operations have Jepsen's independent form: every argument is a [key, value] pair, every read's argument
 * is [key, null], and there is at least one read.
 */
export function looksIndependent(operations: readonly Operation[]): boolean {
  let reads = 0;
  for (const { key, f, input, output, isPending } of operations) {
    if (key !== undefined || pairOf(input) === undefined) return false;
    if (!READS.has(f)) continue;
    if (pairOf(input)![1] !== null || (!isPending && pairOf(output) === undefined)) return false;
    reads += 1;
  }
  return reads > 0;
}

/**
 * True if the events have Jepsen's independent form: every value is a [key, value] pair, every read is invoked with
 * [key, null], and there is at least one read.
 */
export function eventsLookIndependent(events: readonly HistoryEvent[]): boolean {
  let reads = 0;
  for (const { key, f, type, value } of events) {
    if (key !== undefined || pairOf(value) === undefined) return false;
    if (type !== "invoke" || !READS.has(f)) continue;
    if (pairOf(value)![1] !== null) return false;
    reads += 1;
  }
  return reads > 0;
}

/**
 * Moves the key of each [key, value] argument and result to the operation's `key`. Throws HistoryError if an argument
 * is not a pair, or the keys disagree.
 */
export function splitIndependent(operations: readonly Operation[]): readonly Operation[] {
  return operations.map((operation) => {
    const { input, output, isPending, id, process, key } = operation;
    const asked = pairOf(input);
    const where = `(operation ${id} of process ${process})`;
    if (key !== undefined)
      throw new HistoryError(0, "a key in the value or in the event, not in both", `${show(key)} ${where}`);
    if (asked === undefined) throw new HistoryError(0, "a [key, value] pair", `${show(input)} ${where}`);
    const name = keyText(asked[0]);
    if (isPending) return { ...operation, key: name, input: asked[1] };
    const answered = pairOf(output);
    // A result that is not a pair, such as true, false or null, has no key to remove.
    if (answered === undefined) return { ...operation, key: name, input: asked[1] };
    if (keyText(answered[0]) !== name) {
      throw new HistoryError(0, `a result for key ${show(asked[0])}`, `${show(output)} ${where}`);
    }
    return { ...operation, key: name, input: asked[1], output: answered[1] };
  });
}

function pairOf(value: PlainJson): readonly [PlainJson, PlainJson] | undefined {
  return Array.isArray(value) && value.length === 2 ? (value as unknown as readonly [PlainJson, PlainJson]) : undefined;
}

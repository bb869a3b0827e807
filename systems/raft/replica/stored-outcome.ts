/**
 * Stores the outcome of a command as JSON text, so that any member can return it for a repeated command.
 *
 * Strings, booleans, null and ordinary numbers are stored as they are. Any other value is an array of its kind and its
 * content. An error keeps its name, message, cause and enumerable properties, but not its stack.
 */
import type { Outcome } from "./outcome.ts";

type Stored = string | number | boolean | null | readonly [kind: string, content: unknown];
type Pairs = readonly (readonly [Stored, Stored])[];

/** Maximum length of a stored outcome, in characters. */
const LENGTH_MAX = 1_048_576;
/** Maximum nesting depth of a stored value. A circular value exceeds it. */
const DEPTH_MAX = 100;
const ERRORS = [EvalError, RangeError, ReferenceError, SyntaxError, TypeError, URIError];

/** Encodes an outcome. If that is impossible, it encodes a TypeError with the reason, and never throws. */
export function storeOutcome(outcome: Outcome): string {
  if ("result" in outcome && typeof outcome.result === "boolean")
    return outcome.result ? "[false,true]" : "[false,false]";
  try {
    const budget = { length: LENGTH_MAX };
    const isError = "error" in outcome;
    const text = JSON.stringify([isError, store(isError ? outcome.error : outcome.result, 0, budget)]);
    if (text.length > LENGTH_MAX) throw new Error("it is too large");
    return text;
  } catch (error) {
    const reason = error instanceof Error ? error.message : "a getter has thrown";
    const message = `The command was applied earlier, but its result could not be stored: ${reason}.`;
    return JSON.stringify([
      true,
      [
        "Error",
        [
          ["name", "TypeError"],
          ["message", message],
        ],
      ],
    ]);
  }
}

export function loadOutcome(text: string): Outcome {
  const [isError, stored] = JSON.parse(text);
  return isError ? { error: load(stored) } : { result: load(stored) };
}

/**
 * Converts a value to its JSON-compatible form. It subtracts a lower bound of the encoded length from `budget`, and
 * throws once that is used up, so that a huge value fails early.
 */
function store(value: unknown, depth: number, budget: { length: number }): Stored {
  budget.length -= typeof value === "string" ? value.length + 1 : 1;
  if (budget.length < 0) throw new Error("it is too large");
  if (depth > DEPTH_MAX) throw new Error("it is circular or nested too deeply");
  if (value === null || typeof value === "string" || typeof value === "boolean") return value;
  if (Object.is(value, -0)) return ["number", "-0"];
  if (typeof value === "number" && Number.isFinite(value)) return value;
  if (typeof value === "number" || typeof value === "bigint" || value === undefined) return [typeof value, `${value}`];
  const inner = (item: unknown): Stored => store(item, depth + 1, budget);
  const pairs = (items: Iterable<readonly unknown[]>): unknown => Array.from(items, (pair) => pair.map(inner));
  // The tag identifies built-in classes even if the value comes from another realm.
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  if (kind === "Object") return [kind, pairs(Object.entries(value))];
  if (kind === "Map") return [kind, pairs(value as Map<unknown, unknown>)];
  if (kind === "Date") return [kind, inner(Number(value))];
  if (kind === "Array" || kind === "Set" || kind === "Uint8Array") return [kind, Array.from(value as unknown[], inner)];
  if (kind !== "Error") throw new Error(`it holds a value of the type ${kind}`);
  const { name, message, cause } = value as Error;
  return [kind, pairs(Object.entries({ name, message, ...(cause !== undefined && { cause }), ...value }))];
}

function load(stored: Stored): unknown {
  if (stored === null || typeof stored !== "object") return stored;
  const [kind, content] = stored;
  const items = (): unknown[] => (content as Stored[]).map(load);
  const pairs = (): [string, unknown][] => (content as Pairs).map(([key, value]) => [load(key) as string, load(value)]);
  if (kind === "undefined") return undefined;
  if (kind === "number") return Number(content);
  if (kind === "bigint") return BigInt(content as string);
  if (kind === "Object") return Object.fromEntries(pairs());
  if (kind === "Map") return new Map(pairs());
  // biome-ignore lint/style/noRestrictedGlobals: this restores a stored time, and does not read the clock.
  if (kind === "Date") return new Date(load(content as Stored) as number);
  if (kind === "Array") return items();
  if (kind === "Set") return new Set(items());
  if (kind === "Uint8Array") return Uint8Array.from(content as number[]);
  const { name, message, ...properties } = Object.fromEntries(pairs());
  const Class = ERRORS.find((it) => it.name === name);
  return Object.assign(new (Class ?? Error)(message as string), Class || name === "Error" ? {} : { name }, properties);
}

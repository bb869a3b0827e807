/**
 * Encodes a state as a JSON snapshot (replica-json.ts), in pieces. The snapshot begins with a list of what JSON loses,
 * such as shared references (`Repair`), so there are two passes. The first validates the state, collects that list, and
 * finds the objects that must be written property by property. The second writes the text, and leaves all other objects
 * to `JSON.stringify`.
 */
import type { Knob } from "../../kit/knob.ts";
import { nonJsonError, nonJsonName } from "../../kit/strict-json.ts";
import { type Frame, frameOf, nextKey, type Repair } from "./frame.ts";

export const WHAT = "Commands and states";

/** What the first pass over the state has found out, for the second pass, which writes the text. */
type Layout = {
  readonly repairs: Repair[];
  /** The objects that are too large or too deep for one `JSON.stringify`, or contain a value that it would get wrong. */
  readonly splits: Set<object>;
  /** Caches the keys of objects with at least `MANY_KEYS` keys, because listing them is slow and cannot be paused. */
  readonly keys: Map<object, readonly string[]>;
  /** For each object or array, the positions of its values that are references to an object seen earlier. */
  readonly repeats: Map<object, Set<number>>;
};

/** The estimated work of visiting one value, in units of the work that one byte of text takes. */
const VALUE_WORK = 16;
/** Objects from this depth on are written property by property, as `JSON.stringify` could overflow the stack. */
export const DEPTH_MAX: Knob = { value: 100 };
export const MANY_KEYS: Knob = { value: 1_000 };

/** Yields a state as JSON in pieces. Throws TypeError before it yields any bytes if the state is not JSON data. */
export function* encodeJson(state: unknown, pieceBytes: number): Generator<Uint8Array> {
  const encoder = new TextEncoder();
  const layout = yield* survey(state, pieceBytes);
  for (const text of textsOf(state, layout, pieceBytes)) yield encoder.encode(text);
}

function* survey(state: unknown, pieceBytes: number): Generator<Uint8Array, Layout> {
  const pass = new Survey(state, pieceBytes);
  while (!pass.advance()) yield new Uint8Array(0);
  return pass.layout;
}

/** An object that is being traversed. `startWork` is the traversal's total work when it entered the object. */
type Visit = { readonly frame: Frame; readonly startWork: number; isSplit: boolean };

class Survey {
  readonly layout: Layout = { repairs: [], splits: new Set(), keys: new Map(), repeats: new Map() };
  readonly #pieceBytes: number;
  /** The path to the current value. It starts with an array that holds only the state. */
  readonly #stack: Visit[];
  /** For each object seen so far, its position among all values, in the order of the JSON text. */
  readonly #places: Map<object, number> = new Map();
  #count = 0;
  #work = 0;

  constructor(state: unknown, pieceBytes: number) {
    this.#pieceBytes = pieceBytes;
    this.#stack = [{ frame: frameOf([state]), startWork: 0, isSplit: false }];
  }

  /** Traverses about `pieceBytes` more of the state. Returns true once all of it has been traversed. */
  advance(): boolean {
    const stack = this.#stack;
    for (const end = this.#work + this.#pieceBytes; this.#work < end; ) {
      const visit = stack[stack.length - 1]!;
      if (visit.frame.position < visit.frame.length) {
        this.#visitMember(visit);
        continue;
      }
      stack.pop();
      if (stack.length === 0) return true;
      if (!visit.isSplit && stack.length < DEPTH_MAX.value && this.#work - visit.startWork <= this.#pieceBytes)
        continue;
      const { holder, keys } = visit.frame;
      this.layout.splits.add(holder);
      if (keys !== null && keys.length >= MANY_KEYS.value) this.layout.keys.set(holder, keys);
      stack[stack.length - 1]!.isSplit = true;
    }
    return false;
  }

  #visitMember(visit: Visit): void {
    const { frame } = visit;
    const { repairs, repeats } = this.layout;
    const key = nextKey(frame);
    const value = frame.holder[key];
    const at = this.#count++;
    this.#work += VALUE_WORK + (typeof key === "string" ? key.length : 0);
    if (typeof value === "string") {
      this.#work += value.length;
      return;
    }
    if (value === undefined ? frame.keys !== null : Object.is(value, -0)) {
      repairs.push([at, value === undefined ? "undefined" : "-0"]);
      visit.isSplit = true;
      return;
    }
    const found = nonJsonName(value);
    if (found !== null) this.#refuse(found);
    if (typeof value !== "object" || value === null) return;
    const first = this.#places.get(value);
    if (first !== undefined) {
      repairs.push([at, first]);
      repeats.set(frame.holder, (repeats.get(frame.holder) ?? new Set<number>()).add(frame.position));
      visit.isSplit = true;
      return;
    }
    if (!isWhole(value))
      this.#refuse(`an ${Array.isArray(value) ? "Array" : "Object"} with a changed __proto__ or extra properties`);
    this.#places.set(value, at);
    if (Object.getPrototypeOf(value) === null) repairs.push([at, "no-prototype"]);
    this.#stack.push({ frame: frameOf(value), startWork: this.#work, isSplit: false });
  }

  #refuse(found: string): never {
    const path = this.#stack.slice(1).map(({ frame: { keys, position } }) => keys?.[position - 1] ?? position - 1);
    throw nonJsonError(WHAT, found, path);
  }
}

/**
 * Returns false if JSON would omit part of a value, such as the property that `list[-1] = x` adds to an array. That is
 * harmless in a command, since all members get the same JSON, but a state would differ after a restore.
 */
function isWhole(value: object): boolean {
  if (typeof (value as { toJSON?: unknown }).toJSON === "function") return false;
  const prototype: object | null = Object.getPrototypeOf(value);
  const isUsual = prototype === Object.prototype || prototype === Array.prototype || prototype === null;
  if (!isUsual && Object.keys(prototype).length > 0) return false;
  // An array with more values than its length has extra properties. `Object.keys` would allocate a string per index.
  return !Array.isArray(value) || Object.values(value).length <= value.length;
}

function* textsOf(state: unknown, { repairs, splits, keys, repeats }: Layout, pieceBytes: number): Generator<string> {
  let text = "";
  for (const [i, repair] of repairs.entries()) {
    text += `${i === 0 ? "2\n[" : ","}${JSON.stringify(repair)}${i === repairs.length - 1 ? "]\n" : ""}`;
    if (text.length < pieceBytes) continue;
    yield text;
    text = "";
  }
  const stack = [frameOf([state])];
  for (;;) {
    if (text.length >= pieceBytes) {
      yield text;
      text = "";
    }
    const frame = stack[stack.length - 1]!;
    if (frame.position === frame.length) {
      stack.pop();
      if (stack.length === 0) return yield text;
      text += frame.keys === null ? "]" : "}";
      continue;
    }
    if (frame.position > 0) text += ",";
    const key = nextKey(frame);
    if (typeof key === "string") text += `${JSON.stringify(key)}:`;
    const value = frame.holder[key];
    if (typeof value === "object" && value !== null) {
      if (repeats.get(frame.holder)?.has(frame.position) === true) text += "null";
      else if (splits.has(value)) {
        text += Array.isArray(value) ? "[" : "{";
        stack.push(frameOf(value, keys.get(value)));
      } else text += JSON.stringify(value);
    } else if (typeof value === "string" && value.length > pieceBytes) {
      yield `${text}"`;
      yield* escapedPieces(value, pieceBytes);
      text = '"';
    } else text += value === undefined || Object.is(value, -0) ? "null" : JSON.stringify(value);
  }
}

/** Yields a long string as JSON, without its quotes. It never splits a surrogate pair. */
function* escapedPieces(value: string, length: number): Generator<string> {
  for (let start = 0; start < value.length; ) {
    const end = start + length + ((value.codePointAt(start + length - 1) ?? 0) > 0xffff ? 1 : 0);
    yield JSON.stringify(value.slice(start, end)).slice(1, -1);
    start = end;
  }
}

/**
 * Decodes a JSON snapshot (replica-json.ts) incrementally. A scan finds the commas and brackets in each piece of input.
 * Complete array elements and properties go to `JSON.parse`. Arrays and objects that continue in the next piece are
 * built here.
 */
import type { Knob } from "../../kit/knob.ts";
import type { Decoding, PieceReader } from "../pieces.ts";
import { frameOf, type Holder, nextKey, type Repair } from "./frame.ts";

type Container = unknown[] | Holder;

const NEWLINE = 0x0a;
const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;
const OPEN_ARRAY = 0x5b;
const CLOSE_ARRAY = 0x5d;
const OPEN_OBJECT = 0x7b;
const CLOSE_OBJECT = 0x7d;
const LEADING_COMMA = /^\s*,/;
const TRAILING_COLON = /:\s*$/;
/** The number of values that the function `repaired` visits between two pauses, in which other events can run. */
export const SLICE_VALUES: Knob = { value: 16_384 };
const DECODER = new TextDecoder();

/** Decodes a state from its JSON snapshot, piece by piece. Throws SyntaxError if the input is malformed. */
export function* decodeJson(input: PieceReader): Decoding<unknown> {
  const lines: unknown[] = [];
  const open: Container[] = [lines];
  do consume(input, open);
  while (yield* input.extend());
  if (open.length > 1) throw new SyntaxError("The JSON of the state is incomplete.");
  addMembers(lines, DECODER.decode(input.bytes.subarray(input.offset)));
  if (lines.length === 1) return lines[0];
  if (lines.length !== 3 || lines[0] !== 2) throw new SyntaxError("The state is not one JSON value.");
  return yield* repaired(lines[2], lines[1] as Repair[]);
}

/**
 * Parses the input up to its last complete array element or property. `open` is the stack of unfinished arrays and
 * objects, outermost first. Its bottom is an array that collects the value of each line of the input.
 */
function consume(input: PieceReader, open: Container[]): void {
  const { bytes } = input;
  /** Consumes the input up to `end`, and then `skipped` more bytes. Returns the text without its leading comma. */
  const take = (end: number, skipped: number): string => {
    const text = DECODER.decode(bytes.subarray(input.offset, end));
    input.offset = end + skipped;
    return text.replace(LEADING_COMMA, "");
  };
  // `brackets` has the offsets of the opening brackets that this call has found and not yet closed. `ends[i]` is the
  // end of the last complete element or property in the container around `brackets[i]`.
  const brackets: number[] = [];
  const ends = [input.offset];
  for (let at = input.offset; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === QUOTE) at = endOfString(bytes, at);
    else if (byte === COMMA) ends[brackets.length] = at;
    else if (byte === OPEN_ARRAY || byte === OPEN_OBJECT) ends[brackets.push(at)] = at + 1;
    else if (byte === CLOSE_ARRAY || byte === CLOSE_OBJECT) {
      if (brackets.pop() !== undefined) continue;
      const container = open.pop()!;
      if (open.length === 0 || Array.isArray(container) !== (byte === CLOSE_ARRAY))
        throw new SyntaxError("The JSON of the state has an unexpected bracket.");
      addMembers(container, take(at, 1));
      ends[0] = at + 1;
    } else if (byte === NEWLINE && brackets.length === 0 && open.length === 1) {
      addMembers(open[0]!, take(at, 1));
      ends[0] = at + 1;
    }
  }
  for (let level = 0; ; level++) {
    const parent = open[open.length - 1]!;
    addMembers(parent, take(ends[level]!, 0));
    const bracket = brackets[level];
    if (bracket === undefined) return;
    const child = bytes[bracket] === OPEN_ARRAY ? [] : {};
    const before = take(bracket, 1);
    if (!Array.isArray(parent)) define(parent, JSON.parse(before.replace(TRAILING_COLON, "")), child);
    else if (before.trim() === "") parent.push(child);
    else throw new SyntaxError("The JSON of the state lacks a comma.");
    open.push(child);
  }
}

/** Returns the offset of the quote that closes the string at `start`, or at least `bytes.length` if there is none. */
function endOfString(bytes: Uint8Array, start: number): number {
  let at = start + 1;
  while (at < bytes.length && bytes[at] !== QUOTE) at += bytes[at] === BACKSLASH ? 2 : 1;
  return at;
}

function addMembers(container: Container, text: string): void {
  if (text === "") return;
  if (Array.isArray(container)) for (const item of JSON.parse(`[${text}]`)) container.push(item);
  else {
    const members: Holder = JSON.parse(`{${text}}`);
    for (const key of Object.keys(members)) define(container, key, members[key]);
  }
}

/** Adds a property as `JSON.parse` does. An assignment to `__proto__` would change the prototype instead. */
function define(holder: Holder, key: string, value: unknown): void {
  if (key !== "__proto__") holder[key] = value;
  else Object.defineProperty(holder, key, { value, writable: true, enumerable: true, configurable: true });
}

/** Applies `repairs`, sorted by `at`, to a parsed state. They restore what JSON loses, such as shared references. */
function* repaired(state: unknown, repairs: readonly Repair[]): Decoding<unknown> {
  const shared = new Map<number, unknown>();
  for (const [i, [, repair]] of repairs.entries()) {
    if (typeof repair === "number") shared.set(repair, null);
    if ((i + 1) % SLICE_VALUES.value === 0) yield;
  }
  const root = [state];
  const stack = [frameOf(root)];
  for (let at = 0, next = 0; next < repairs.length && stack.length > 0; ) {
    const frame = stack[stack.length - 1]!;
    if (frame.position === frame.length) {
      stack.pop();
      continue;
    }
    const key = nextKey(frame);
    const value = frame.holder[key];
    const repair = repairs[next]![0] === at ? repairs[next++]![1] : undefined;
    if (shared.has(at)) shared.set(at, value);
    if (repair === "no-prototype") Object.setPrototypeOf(value, null);
    else if (typeof repair === "number") frame.holder[key] = shared.get(repair);
    else if (repair !== undefined) frame.holder[key] = repair === "-0" ? -0 : undefined;
    if (typeof value === "object" && value !== null) stack.push(frameOf(value));
    if (++at % SLICE_VALUES.value === 0) yield;
  }
  return root[0];
}

/**
 * Checks the replicas' message codec on the messages of a run. Most runs pass messages by reference, and the checksum
 * rejects damaged messages, so a run would otherwise hardly exercise the decoders.
 */
import type { Violation } from "../../monitor.ts";
import type { Header, Message } from "./step.ts";

export type FramedCodec = {
  encode(message: Header): Uint8Array;
  decode(bytes: Uint8Array): Header;
  /** Wraps a payload in a frame with a valid checksum. `unseal` is the inverse. */
  seal(payload: Uint8Array): Uint8Array;
  unseal(bytes: Uint8Array): Uint8Array;
};

/**
 * The monitor corrupts the second message of each shape, at up to `ALTERED_BYTES_MAX` byte positions, to test the
 * decoder.
 */
const ALTERED_ORDINAL = 2;
const ALTERED_BYTES_MAX = 40;

export class CodecMonitor {
  readonly violations: Violation[] = [];
  readonly #isAltering: boolean;
  readonly #counts: Map<string, number> = new Map();

  /**
   * If `isAltering` is true, the monitor also corrupts messages and requires the decoder to reject them, which is
   * slower.
   */
  constructor(isAltering: boolean) {
    this.#isAltering = isAltering;
  }

  /**
   * Called for each sent message. Checks the codec on the 1st, 2nd, 4th, 8th, … message of each shape, which is the
   * message's type together with its flags and tree level.
   */
  sent(codec: FramedCodec, message: Header): void {
    const { isGap, isFirst, isLast, level } = message as { readonly [field: string]: unknown };
    const shape = isGap === true || isFirst === false || isLast === false || level ? `${isFirst}${isLast}${level}` : "";
    const name = message.type + shape;
    const count = (this.#counts.get(name) ?? 0) + 1;
    this.#counts.set(name, count);
    if ((count & (count - 1)) !== 0) return;
    const isAltered = this.#isAltering && count === ALTERED_ORDINAL;
    const wrong = roundTrip(codec, message) ?? (isAltered ? alter(codec, message) : null);
    if (wrong === null) return;
    const actual = attempt(codec, codec.encode(message));
    const differences = actual instanceof Error ? [] : [{ about: message.type, actual, expected: message }];
    this.violations.push({ message: `The decoder of "${message.type}" ${wrong}.`, differences });
  }
}

function roundTrip(codec: FramedCodec, message: Header): string | null {
  const decoded = attempt(codec, codec.encode(message));
  if (decoded instanceof Error) return `rejects a message that was sent: ${decoded.message}`;
  return isEqual(decoded, message) ? null : "returns another message than the one that was sent";
}

function alter(codec: FramedCodec, message: Header): string | null {
  const bytes = codec.encode(message);
  const payload = codec.unseal(bytes);
  const malformed: [string, Uint8Array][] = [
    ["a byte after the frame", Uint8Array.of(...bytes, 0)],
    ["two frames", Uint8Array.of(...bytes, ...bytes)],
    ["a byte after the message", codec.seal(Uint8Array.of(...payload, 0))],
    ...invalidVariants(message as never).map(([what, it]): [string, Uint8Array] => [what, codec.encode(it)]),
  ];
  for (let at = 0; at < Math.min(payload.length, ALTERED_BYTES_MAX); at++) {
    malformed.push([`a message that ends after ${at} bytes`, codec.seal(payload.subarray(0, at))]);
    // Changing a byte may produce another valid message. The decoder may accept it only if these bytes are its
    // canonical encoding.
    for (const value of [0, payload[at]! + 7]) {
      const altered = codec.seal(payload.map((byte, i) => (i === at ? value : byte)));
      const decoded = attempt(codec, altered);
      if (decoded instanceof Error ? !isClear(decoded) : !isEqual(codec.encode(decoded), altered))
        malformed.push([`the value ${value} at byte ${at}`, altered]);
    }
  }
  for (const [what, input] of malformed) {
    const decoded = attempt(codec, input);
    if (!(decoded instanceof Error)) return `accepts ${what}`;
    if (!isClear(decoded)) return `rejects ${what} without saying what is wrong: ${decoded.name}: ${decoded.message}`;
  }
  return null;
}

/**
 * Returns variants of the message that can be encoded but are invalid, each with a description. The decoder must reject
 * them.
 */
function invalidVariants(message: Message): [string, Header][] {
  const but = (what: string, fields: object): [string, Header] => [what, { ...message, ...fields }];
  const delta = { kind: "delta", key: "", actor: "a", from: 1, through: 1, bytes: new Uint8Array(0) };
  switch (message.type) {
    case "delta":
      return [but("update 0", { from: 0 }), but("an empty range of updates", { from: message.through + 1 })];
    case "part":
      return [but("a piece beyond the end", { total: message.offset + message.bytes.length - 1 })];
    case "operations":
      return [
        but("operation 0", { entries: [{ ...message.entries[0], sequence: 0 }] }),
        but("a delta among operations", { entries: [delta] }),
      ];
    case "objects":
      return [but("a delta among objects", { records: [delta] })];
    case "nodes":
      return [
        but("a level below the buckets", { level: 4 }),
        but("a node outside the tree", { nodes: [{ ...message.nodes[0], index: 1 << (4 * message.level) }] }),
      ];
    default:
      return [];
  }
}

function attempt(codec: FramedCodec, bytes: Uint8Array): Header | Error {
  try {
    return codec.decode(bytes);
  } catch (error) {
    return error as Error;
  }
}

/**
 * True if the error is a deliberate rejection by the decoder, and its message is not empty and has no gap where a field
 * name is missing.
 */
function isClear({ name, message }: Error): boolean {
  return (name === "DecodeError" || name === "RangeError") && !/^$|: $| {2}| \.$/.test(message);
}

function isEqual(a: unknown, b: unknown): boolean {
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return a === b;
  if (a instanceof Uint8Array && b instanceof Uint8Array)
    return a.length === b.length && a.every((byte, i) => byte === b[i]);
  if (Array.isArray(a) && Array.isArray(b)) return a.length === b.length && a.every((item, i) => isEqual(item, b[i]));
  // A vector clock exposes `entries` through a getter, which `Object.keys` would miss.
  const fieldsOf = (it: object): { readonly [field: string]: unknown } =>
    "entries" in it && !Array.isArray(it) ? { ...it, entries: it.entries } : (it as never);
  const mine = fieldsOf(a);
  const theirs = fieldsOf(b);
  const names = Object.keys(mine);
  return names.length === Object.keys(theirs).length && names.every((name) => isEqual(mine[name], theirs[name]));
}

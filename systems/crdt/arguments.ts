/**
 * Validates and copies the arguments of the library's callers. Plain JavaScript callers have no compiler to check their
 * types.
 */
import { shown } from "../kit/demands.ts";
import { CrdtError, type Violation, violation } from "./violation.ts";

/** Rejects an argument by throwing CrdtError "out-of-range" with the message "<value> is not <expected>." */
export function refuse(value: unknown, expected: string): never {
  throw new CrdtError(violation("out-of-range", `${shown(value)} is not ${expected}.`));
}

/** Returns `actor` if it is a string. Otherwise throws CrdtError "out-of-range". */
export function demandActor(actor: string): string {
  return typeof actor === "string" ? actor : refuse(actor, "a string, as an actor must be");
}

/**
 * Returns a violation unless `actor` is a string and `count` is a safe integer of at least `min`. `what` names the
 * number in the message, such as a dot, a total or a time.
 */
export function validateCount(actor: string, count: number, what: string = "dot", min: number = 1): Violation | null {
  if (typeof actor !== "string") return violation("out-of-range", `the actor ${shown(actor)} is not a string.`);
  if (Number.isSafeInteger(count) && count >= min) return null;
  const expected = `expected an integer from ${min} to 2^53 - 1`;
  return violation("out-of-range", `the ${what} of "${actor}" is ${shown(count)}, ${expected}.`);
}

/** True if the value is a Uint8Array. Unlike `instanceof`, this also accepts arrays from other JavaScript realms. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

/**
 * Returns a copy of a byte array, and any other value unchanged. Bytes are copied into and out of a state, because
 * callers may reuse their buffers.
 */
export function unshared<T>(value: T): T {
  return isBytes(value) ? (Uint8Array.prototype.slice.call(value) as T) : value;
}

/** Returns the codec's name. Throws TypeError if the argument is not a value codec. */
export function codecName(codec: { readonly name: string; readonly keyOf: unknown }): string {
  if (typeof codec?.keyOf !== "function") throw new TypeError("This type needs a codec, such as textCodec.");
  return codec.name;
}

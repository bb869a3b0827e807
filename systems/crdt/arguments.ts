/** Checks and copies of what callers pass in. JavaScript callers have no compiler that checks their types. */
import { shown } from "../kit/demands.ts";
import { CrdtError, type Violation, violation } from "./violation.ts";

/** Throws CrdtError "out-of-range". */
export function refuse(value: unknown, expected: string): never {
  throw new CrdtError(violation("out-of-range", `${shown(value)} is not ${expected}.`));
}

/** Returns the actor, or throws CrdtError "out-of-range". */
export function demandActor(actor: string): string {
  return typeof actor === "string" ? actor : refuse(actor, "a string, as an actor must be");
}

/** Validates an actor with one of its numbers: the counter of a dot, a total or a time. */
export function validateCount(actor: string, count: number, what: string = "dot", min: number = 1): Violation | null {
  if (typeof actor !== "string") return violation("out-of-range", `the actor ${shown(actor)} is not a string.`);
  if (Number.isSafeInteger(count) && count >= min) return null;
  const expected = `expected an integer from ${min} to 2^53 - 1`;
  return violation("out-of-range", `the ${what} of "${actor}" is ${shown(count)}, ${expected}.`);
}

/** Unlike `instanceof`, it accepts the arrays of other realms. */
export function isBytes(value: unknown): value is Uint8Array {
  return ArrayBuffer.isView(value) && (value as Uint8Array)[Symbol.toStringTag] === "Uint8Array";
}

/** Copies a byte array on its way into or out of a state, because callers reuse buffers. */
export function unshared<T>(value: T): T {
  return isBytes(value) ? (Uint8Array.prototype.slice.call(value) as T) : value;
}

/** Throws TypeError for anything but a codec. */
export function codecName(codec: { readonly name: string; readonly keyOf: unknown }): string {
  if (typeof codec?.keyOf !== "function") throw new TypeError("This type needs a codec, such as textCodec.");
  return codec.name;
}

/** How a replica stores commands and states: as JSON, refusing the values that JSON would silently change. */

/** Converts the state to and from the bytes of a snapshot. */
export type StateCodec<State> = { encode(state: State): Uint8Array; decode(bytes: Uint8Array): State };

/** Throws TypeError for a value that would not survive, such as a Map, a Date or NaN. */
export function toJson(value: unknown): string {
  return JSON.stringify(value, function (this: { readonly [key: string]: unknown }, key, converted: unknown) {
    const given = this[key];
    if (!survives(given, Array.isArray(this))) {
      const what = typeof given === "object" ? `a ${given?.constructor?.name}` : String(given);
      throw new TypeError(`Commands and states must be JSON data, but one holds ${what}.`);
    }
    return converted;
  });
}

function survives(value: unknown, isInArray: boolean): boolean {
  if (value === undefined) return !isInArray;
  if (typeof value === "number") return Number.isFinite(value);
  if (typeof value !== "object") return typeof value === "string" || typeof value === "boolean";
  if (value === null || Array.isArray(value)) return true;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}

export function jsonState<State>(): StateCodec<State> {
  const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];
  return { encode: (state) => encoder.encode(toJson(state)), decode: (bytes) => JSON.parse(decoder.decode(bytes)) };
}

/** Types and helpers of the JSON encoder and decoder. Both walk the state with an explicit stack, so they can pause. */

/**
 * A correction to apply after parsing JSON. `at` is the position of a value among all values in the JSON text. That
 * value becomes `undefined` or -0, loses its prototype, or becomes a reference to the value at position `first`.
 */
export type Repair =
  | readonly [at: number, kind: "no-prototype" | "undefined" | "-0"]
  | readonly [at: number, first: number];

export type Holder = { [key: string | number]: unknown };

/** An object or array whose members are being visited. `keys` is null for an array. */
export type Frame = {
  readonly holder: Holder;
  readonly keys: readonly string[] | null;
  readonly length: number;
  /** The number of elements or properties visited so far. */
  position: number;
};

/** Returns a new frame for an object or array. A caller that has already listed the object's keys passes them too. */
export function frameOf(value: object, keys?: readonly string[]): Frame {
  const own = Array.isArray(value) ? null : (keys ?? Object.keys(value));
  return { holder: value as Holder, keys: own, length: (own ?? (value as unknown[])).length, position: 0 };
}

/** Advances the frame to the next member of its object or array, and returns that member's key or index. */
export function nextKey(frame: Frame): string | number {
  const position = frame.position++;
  return frame.keys === null ? position : frame.keys[position]!;
}

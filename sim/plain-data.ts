/**
 * Extracts comparable data from a user's value, and reports what cannot be compared. `agree`, `state()` and the results
 * of calls all use this, so that unequal values never become equal unnoticed. Values may come from a guest's realm,
 * where `instanceof` fails.
 */

const LOSSES = {
  code: "",
  "all fields": ", which has no public fields",
  "private fields": " with private fields",
  "equal keys": " whose keys are equal as JSON",
};

/**
 * Describes a part of a value that a comparison cannot see, such as private fields. `name` is the name of the value's
 * class.
 */
export type Loss = { readonly kind: keyof typeof LOSSES; readonly name: string };

const privateClasses: WeakMap<object, boolean> = new WeakMap();

/**
 * Returns the comparable form of a value: a primitive, an iterable, or an object with the fields to compare. Nested
 * values are not converted. `onLoss` is called if part of the value is invisible.
 */
export function dataIn(value: unknown, onLoss: (loss: Loss) => void): unknown {
  if (typeof value === "symbol") return String(value);
  if (Object(value) !== value || Array.isArray(value)) return value;
  const { then, toJSON, constructor: type } = Object(value);
  const name = type?.name || "object";
  if (typeof value === "function" || typeof then === "function") {
    onLoss({ kind: "code", name: typeof value === "function" ? "function" : "promise" });
    return null;
  }
  const tag = Object.prototype.toString.call(value).slice(8, -1);
  if (tag.endsWith("ArrayBuffer")) return new Uint8Array(value as ArrayBuffer);
  // Check these before `toJSON`: a Buffer and some maps and sets have that method, but must compare equal to plain
  // ones.
  if (tag === "Map" || tag === "Set" || tag === "Uint8Array") return value;
  if (typeof toJSON === "function") return dataIn(toJSON.call(value), onLoss);
  if (Symbol.iterator in Object(value)) return value;
  if (tag === "Error") return { error: String(value), ...Object(value) };
  const isPlain = Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null;
  if (!isPlain && Object.keys(Object(value)).length === 0) onLoss({ kind: "all fields", name });
  else if (!isPlain && hasPrivateMembers(type)) onLoss({ kind: "private fields", name });
  return value;
}

/** Describes a value that cannot be fully compared, such as "a Store, which has no public fields". */
export function describeLoss({ kind, name }: Loss): string {
  return `${/^[aeio]/i.test(name) ? "an" : "a"} ${name}${LOSSES[kind]}`;
}

/**
 * True if the class or one of its ancestors uses private fields. It searches the class's source text, which is the only
 * way to see them.
 */
function hasPrivateMembers(type: unknown): boolean {
  if (typeof type !== "function") return false;
  if (!privateClasses.has(type)) {
    const isOwn = /\bthis\.#[\w$]+(?![\w$(])/.test(Function.prototype.toString.call(type));
    privateClasses.set(type, isOwn || hasPrivateMembers(Object.getPrototypeOf(type)));
  }
  return privateClasses.get(type)!;
}

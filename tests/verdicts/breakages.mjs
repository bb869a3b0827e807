// The ways in which the table breaks one function of a participant. Guests load this file too, so it imports nothing.

const isPromise = (value) => typeof value?.then === "function";
const stray = () => 1_000_000 + Math.floor(Math.random() * 1e9);

/** A value of the same shape, in which every part differs. */
function wrong(value) {
  if (typeof value === "boolean") return !value;
  if (typeof value === "function") return value;
  if (typeof value === "number") return stray();
  if (typeof value !== "object" || value === null) return `wrong${stray()}`;
  if (value instanceof Map) return wrong(Object.fromEntries(value));
  if (Symbol.iterator in value) {
    const items = [...value];
    return items.length === 0 ? [stray()] : items.map(wrong);
  }
  const fields = Object.entries(value).map(([name, each]) => [name, wrong(each)]);
  return fields.length === 0 ? { stray: { stray: stray() } } : Object.fromEntries(fields);
}

/** The call has its effect, which makes it harder to notice. */
export const hanging =
  (call) =>
  (...args) => {
    const result = call(...args);
    if (isPromise(result)) result.then(undefined, () => {});
    return new Promise(() => {});
  };

function fail() {
  throw new Error("broken on purpose");
}

/** A function that has returned a promise fails with one. */
export function sometimes(call, instead) {
  let isAsync = false;
  return (...args) => {
    if (Math.random() < 1 / 7) return isAsync ? (async () => instead(...args))() : instead(...args);
    const result = call(...args);
    isAsync = isPromise(result);
    return result;
  };
}

export const BREAKAGES = {
  "never returns": hanging,
  "sometimes never returns": (call) => sometimes(call, hanging(call)),
  "always throws": () => fail,
  "sometimes throws": (call) => sometimes(call, fail),
  loops: () =>
    function loop() {
      for (;;);
    },
  "does nothing": () => () => {},
  "returns a wrong value":
    (call) =>
    (...args) => {
      const result = call(...args);
      return isPromise(result) ? result.then(wrong) : wrong(result);
    },
};

export function broken(functions, name, breakage) {
  return name ? { ...functions, [name]: BREAKAGES[breakage](functions[name]) } : functions;
}

// A probe is a call that `campaign --changed` inserts into changed code, to learn whether that code is executed. Workers
// load the texts with probes through an overlay (overlay.mjs). Comments enclose each insertion, so that the original
// text and its columns can be restored. No insertion has a line break.

/** Probes call this property of `Reflect`, because guests reach that global quickly (guests/modules/scope.ts). */
const NAME = "seedbedProbe";
const INSERTION = /\/\*probe<\*\/.*?\/\*>\*\//g;

/** `mayHideReflect` is true for a file that may declare its own `Reflect`. */
export function probeCall(number, mayHideReflect) {
  return `${mayHideReflect ? "globalThis." : ""}Reflect.${NAME}?.(${number})`;
}

export function asInsertion(code) {
  return `/*probe<*/${code}/*>*/`;
}

export function withoutProbes(text) {
  return text.replace(INSERTION, "");
}

/** Converts a column in a text with probes to the column in the original text. Lines and columns count from 1. */
export function originalColumn(text, line, column) {
  const before = text.split("\n", line)[line - 1]?.slice(0, column - 1) ?? "";
  return column - (before.length - withoutProbes(before).length);
}

/** Defines the function that probes call. It holds its own state, because a bundle has a second copy of this module. */
export function installProbes() {
  const executed = new Set();
  const value = Object.assign((number) => void executed.add(number), { executed });
  if (!(NAME in Reflect)) Object.defineProperty(Reflect, NAME, { value });
}

/** Returns the probes that were executed since the previous call, or undefined if this process has no overlay. */
export function takeExecutedProbes() {
  const executed = Reflect[NAME]?.executed;
  const taken = executed && [...executed];
  executed?.clear();
  return taken;
}

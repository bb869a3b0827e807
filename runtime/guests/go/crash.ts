/** Turns what Go's runtime prints at a panic, a fatal error or a deadlock into the error of a host. */

/** Matches the start of a crash report. Go's runtime writes this prefix in a separate call, before the message. */
export const CRASH_START: RegExp = /^(?:panic|fatal error): /;

export const GOROUTINE: RegExp = /^goroutine \d+ .*:$/m;
const FRAME = /^(?:created by )?(.+?)(?:\([^()]*\)| in goroutine \d+)?\n\t(.+?:\d+)/gm;
/**
 * Matches functions of Go's runtime that appear in a crash's stack but do not cause it. They are left out of reports.
 */
const RUNTIME_FUNCTIONS = /^(?:panic$|runtime[./]|internal\/|sync\.|syscall\/js\.)/;

const STANDARD =
  /^(?:archive|bufio|bytes|compress|container|context|crypto|database|encoding|errors|expvar|fmt|hash|html|io|iter|log|maps|math|mime|net|os|path|reflect|regexp|slices|sort|strconv|strings|syscall|text|time|unicode|unique|vendor)[./]/;
const CALLS_MAX = 3;

/**
 * Parses a goroutine's stack. Returns the frames to display, and as `place` the outermost function of the program's own
 * code, or else of a dependency.
 */
export function goroutineCalls(stack: string): { readonly frames: readonly string[]; readonly place: string } {
  const all = [...stack.split("\ncreated by ")[0]!.matchAll(FRAME)].filter(
    ([, name]) => !RUNTIME_FUNCTIONS.test(name!),
  );
  const added = all.filter(([, name]) => !STANDARD.test(name!));
  // Tell dependencies from the program's own code by the "@v" version in their file paths.
  const own = added.filter(([, , place]) => !place!.includes("@v"));
  const shown = new Set([...(added.length > 0 ? added : all).slice(0, CALLS_MAX), ...own.slice(0, 1)]);
  return {
    frames: [...shown].map(([, name, place]) => `${name} (${place})`),
    place: (own.at(-1) ?? added.at(-1) ?? all.at(-1))?.[1] ?? "a goroutine",
  };
}

/** Returns the frames in a goroutine's stack that belong to the program or its dependencies, innermost first. */
export function userFrames(stack: string): { readonly name: string; readonly place: string }[] {
  return [...stack.split("\ncreated by ")[0]!.matchAll(FRAME)].flatMap(([, name = "", place = ""]) =>
    RUNTIME_FUNCTIONS.test(name) || STANDARD.test(name) || /^(?:seedbed|golang\.org\/x)\//.test(name)
      ? []
      : { name, place },
  );
}

/** Converts Go's crash output to an Error. Its stack shows the first goroutine that has frames outside Go's runtime. */
export function crashError(text: string): Error {
  const [head = "", ...goroutines] = text.split(GOROUTINE);
  const lines = head.split("\nruntime stack:")[0]!.split("\n");
  const said = lines.map((line) => line.trim()).filter((line) => line !== "" && !line.startsWith("[signal "));
  // Under GOOS=js, the standard `net` is a fake in-process network, so a server that listens on it deadlocks.
  const isFakeNet = /^net\.\(\*(?:fakeNetFD|netFD)\)\.accept/m.test(text) && head.includes("deadlock");
  const message = `${said.join(" ")}${isFakeNet ? " No host can reach net.Listen: use simnet.Listen." : ""}`;
  const frames = goroutines
    .map((goroutine) => [...goroutine.matchAll(FRAME)].filter(([, name]) => !RUNTIME_FUNCTIONS.test(name!)))
    .find((found) => found.length > 0);
  const stack = [message, ...(frames ?? []).map(([, name, place]) => `    at ${name} (${place})`)].join("\n");
  return Object.assign(new Error(message), { name: text.startsWith("panic") ? "panic" : "fatal error", stack });
}

/** Turns what Go's runtime prints at a panic, a fatal error or a deadlock into the error of a host. */

/** The runtime writes these words by themselves, before the message. */
export const CRASH_START: RegExp = /^(?:panic|fatal error): /;

export const GOROUTINE: RegExp = /^goroutine \d+ .*:$/m;
const FRAME = /^(?:created by )?(.+?)(?:\([^()]*\)| in goroutine \d+)?\n\t(.+?:\d+)/gm;
/** Where a crash passes through, and is not caused. */
const PLUMBING = /^(?:panic$|runtime[./]|internal\/|sync\.|syscall\/js\.)/;

const STANDARD =
  /^(?:archive|bufio|bytes|compress|container|context|crypto|database|encoding|errors|expvar|fmt|hash|html|io|iter|log|maps|math|mime|net|os|path|reflect|regexp|slices|sort|strconv|strings|syscall|text|time|unicode|unique|vendor)[./]/;
const CALLS_MAX = 3;

/** From the stack of one goroutine: the calls to show, and the outermost function of the program, or else of a module. */
export function goroutineCalls(stack: string): { readonly frames: readonly string[]; readonly place: string } {
  const all = [...stack.split("\ncreated by ")[0]!.matchAll(FRAME)].filter(([, name]) => !PLUMBING.test(name!));
  const added = all.filter(([, name]) => !STANDARD.test(name!));
  // The path of a dependency has its version.
  const own = added.filter(([, , place]) => !place!.includes("@v"));
  const shown = new Set([...(added.length > 0 ? added : all).slice(0, CALLS_MAX), ...own.slice(0, 1)]);
  return {
    frames: [...shown].map(([, name, place]) => `${name} (${place})`),
    place: (own.at(-1) ?? added.at(-1) ?? all.at(-1))?.[1] ?? "a goroutine",
  };
}

/** From the stack of one goroutine: the calls of the program and its modules, the innermost first. */
export function userFrames(stack: string): { readonly name: string; readonly place: string }[] {
  return [...stack.split("\ncreated by ")[0]!.matchAll(FRAME)].flatMap(([, name = "", place = ""]) =>
    PLUMBING.test(name) || STANDARD.test(name) || /^(?:seedbed|golang\.org\/x)\//.test(name) ? [] : { name, place },
  );
}

/** Its stack has Go's message, and the frames of the first goroutine that runs the program's own code. */
export function crashError(text: string): Error {
  const [head = "", ...goroutines] = text.split(GOROUTINE);
  const lines = head.split("\nruntime stack:")[0]!.split("\n");
  const said = lines.map((line) => line.trim()).filter((line) => line !== "" && !line.startsWith("[signal "));
  // Under GOOS=js, the standard `net` is a network inside the process.
  const isFakeNet = /^net\.\(\*(?:fakeNetFD|netFD)\)\.accept/m.test(text) && head.includes("deadlock");
  const message = `${said.join(" ")}${isFakeNet ? " No host can reach net.Listen: use simnet.Listen." : ""}`;
  const frames = goroutines
    .map((goroutine) => [...goroutine.matchAll(FRAME)].filter(([, name]) => !PLUMBING.test(name!)))
    .find((found) => found.length > 0);
  const stack = [message, ...(frames ?? []).map(([, name, place]) => `    at ${name} (${place})`)].join("\n");
  return Object.assign(new Error(message), { name: text.startsWith("panic") ? "panic" : "fatal error", stack });
}

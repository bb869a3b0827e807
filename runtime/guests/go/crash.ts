/** Turns what Go's runtime prints at a panic, a fatal error or a deadlock into the error of a host. */

/** The runtime writes these words by themselves, before the message. */
export const CRASH_START: RegExp = /^(?:panic|fatal error): /;

const GOROUTINE = /^goroutine \d+ .*:$/m;
const FRAME = /^(?:created by )?(.+?)(?:\([^()]*\)| in goroutine \d+)?\n\t(.+?:\d+)/gm;
/** Where a crash passes through, and is not caused. */
const PLUMBING = /^(?:panic$|runtime[./]|internal\/|sync\.|syscall\/js\.)/;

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

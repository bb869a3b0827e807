/** Prints a usage error as a JSON document when `--json` is given (docs/reference/cli.md#json). */
import { EXIT } from "../runtime/command/errors.ts";
import { escapeCommands, maskArguments, maskPasswords } from "../runtime/text/printable.ts";

const FORMAT = 1;

/**
 * Returns the function that prints a usage error. It does nothing without `--json`, or once anything has been written
 * to stdout, where a second document would make the first unreadable. Call this before the command starts.
 */
export function jsonErrorPrinter(words: readonly string[]): (message: string) => void {
  if (!asksForJson(words)) return () => {};
  const { stdout } = process;
  const write = stdout.write;
  let hasOutput = false;
  // Wrap `write` to detect output, because stdout does not count the bytes written when it is redirected to a file.
  stdout.write = (chunk: string | Uint8Array, ...rest: unknown[]): boolean => {
    hasOutput ||= chunk.length > 0;
    return Reflect.apply(write, stdout, [chunk, ...rest]);
  };
  return (message) => {
    if (hasOutput) return;
    const error = { kind: "usage", message: maskPasswords(maskArguments(message, words)) };
    const document = { tool: "seedbed", format: FORMAT, exitCode: EXIT.usage, error };
    stdout.write(escapeCommands(`${JSON.stringify(document, null, 2)}\n`));
  };
}

/**
 * True if the command line enables `--json`. It mimics the argument parser, which gives no result for a command line
 * that it rejects.
 */
function asksForJson(words: readonly string[]): boolean {
  const flags = words.includes("--") ? words.slice(0, words.indexOf("--")) : words;
  const last = flags.findLastIndex((word) => /^--(?:no-)?json(?:=|$)/.test(word));
  return flags[last] === "--json=true" || (flags[last] === "--json" && flags[last + 1] !== "false");
}

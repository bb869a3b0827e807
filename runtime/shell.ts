/** Quotes the arguments of commands that are printed to be pasted into a POSIX shell. */
import { escapeCommands } from "./printable.ts";

/** One argument. The result needs no escape of `printable`, which would change what the shell reads. */
export function shellWord(text: string): string {
  if (/^[\w./@%+,-][\w./:@%+=,-]*$/.test(text)) return text;
  if (!text.includes("\n") && escapeCommands(text) === text) return `'${text.replace(/'/g, "'\\''")}'`;
  const bytes = Buffer.from(text).toString("latin1");
  return `$'${bytes.replace(/[^\w ./=-]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)}'`;
}

/** A flag with its value. A value that starts with a hyphen would be read as another flag unless it follows "=". */
export function shellFlag(flag: string, value: string): string {
  return `${flag}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`;
}

/** A path as a positional argument. */
export function shellPath(file: string): string {
  return shellWord(file.startsWith("-") ? `./${file}` : file);
}

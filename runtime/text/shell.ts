/** Quotes the arguments of commands that are printed to be pasted into a POSIX shell, cmd.exe or PowerShell. */
import { escapeCommands } from "./printable.ts";

/**
 * Quotes one shell argument. On POSIX the result contains nothing that `printable` would escape, since that would
 * change what the shell reads.
 */
export function shellWord(text: string): string {
  if (process.platform === "win32") return windowsWord(text);
  if (/^[\w./@%+,-][\w./:@%+=,-]*$/.test(text)) return text;
  if (!text.includes("\n") && escapeCommands(text) === text) return `'${text.replace(/'/g, "'\\''")}'`;
  const bytes = Buffer.from(text).toString("latin1");
  return `$'${bytes.replace(/[^\w ./=-]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)}'`;
}

/**
 * Quotes an argument for Windows. cmd.exe and PowerShell both accept double quotes, but single quotes are used if
 * PowerShell would expand something.
 */
function windowsWord(text: string): string {
  if (/^[\w./%+-][\w./:@%+=-]*$/.test(text)) return text;
  if (/`|\$./.test(text)) return `'${text.replaceAll("'", "''")}'`;
  return `"${text.replace(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}

/**
 * Prefixes a command with a `cd` to `folder`. On Windows the two are on separate lines, because PowerShell 5 has no
 * `&&`.
 */
export function shellIn(folder: string, command: string): string {
  return `cd ${shellPath(folder)}${process.platform === "win32" ? "\n" : " && "}${command}`;
}

/**
 * Formats a flag with its quoted value. A value that starts with a hyphen is attached with "=", or it would be read as
 * another flag.
 */
export function shellFlag(flag: string, value: string): string {
  return `${flag}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`;
}

/** Quotes a path as a positional shell argument, so that it cannot be mistaken for a flag. */
export function shellPath(file: string): string {
  const plain = process.platform === "win32" ? file.replaceAll("\\", "/") : file;
  return shellWord(plain.startsWith("-") ? `./${plain}` : plain);
}

/** Quotes the arguments of commands that are printed to be pasted into a POSIX shell, cmd.exe or PowerShell. */
import { escapeCommands } from "./printable.ts";

/** One argument. The result needs no escape of `printable`, which would change what the shell reads. */
export function shellWord(text: string): string {
  if (process.platform === "win32") return windowsWord(text);
  if (/^[\w./@%+,-][\w./:@%+=,-]*$/.test(text)) return text;
  if (!text.includes("\n") && escapeCommands(text) === text) return `'${text.replace(/'/g, "'\\''")}'`;
  const bytes = Buffer.from(text).toString("latin1");
  return `$'${bytes.replace(/[^\w ./=-]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`)}'`;
}

/** Both shells read double quotes. Where PowerShell would expand something in them, single quotes stop it. */
function windowsWord(text: string): string {
  if (/^[\w./%+-][\w./:@%+=-]*$/.test(text)) return text;
  if (/`|\$./.test(text)) return `'${text.replaceAll("'", "''")}'`;
  return `"${text.replace(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}

/** A command to be run in another folder. PowerShell 5 has no `&&`. */
export function shellIn(folder: string, command: string): string {
  return `cd ${shellPath(folder)}${process.platform === "win32" ? "\n" : " && "}${command}`;
}

/** A flag with its value. A value that starts with a hyphen would be read as another flag unless it follows "=". */
export function shellFlag(flag: string, value: string): string {
  return `${flag}${value.startsWith("-") ? "=" : " "}${shellWord(value)}`;
}

/** A path as a positional argument. */
export function shellPath(file: string): string {
  const plain = process.platform === "win32" ? file.replaceAll("\\", "/") : file;
  return shellWord(plain.startsWith("-") ? `./${plain}` : plain);
}

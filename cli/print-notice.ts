import type { Notice } from "./library/options.ts";
import type { Terminal } from "./report/reporters.ts";

/** The `onNotice` option with which a command calls a library function. */
export function noticePrinter({ err, style }: Terminal, clearProgress?: () => void): (notice: Notice) => void {
  return ({ kind, message }) => {
    clearProgress?.();
    err(kind === "differs" ? `${style.yellow("differs:")} ${message}\n` : `${message}\n`);
  };
}

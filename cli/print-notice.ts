import type { Notice } from "./library/options.ts";
import type { Terminal } from "./report/reporters.ts";

/** Returns the `onNotice` callback that a command passes to a library function. It prints each notice to stderr. */
export function noticePrinter({ err, style }: Terminal, clearProgress?: () => void): (notice: Notice) => void {
  return ({ kind, message }) => {
    clearProgress?.();
    err(kind === "differs" ? `${style.yellow("differs:")} ${message}\n` : `${message}\n`);
  };
}

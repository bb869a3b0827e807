/**
 * Creates the `Terminal` through which a command prints. All text passes through `printable`, so no caller has to
 * escape what it prints.
 */
import * as path from "node:path";
import type { Terminal } from "./report/reporters.ts";
import { makeStyle } from "./report/style.ts";
import { escapeCommands, printable } from "../runtime/text/printable.ts";
import { shellFlag, shellPath } from "../runtime/text/shell.ts";
import { markedStyle, restoreMarked } from "./marked-style.ts";
import { toolCommand } from "./tool-command.ts";

export type TerminalOptions = {
  readonly color?: boolean | undefined;
  readonly quiet?: boolean | undefined;
  readonly verbose?: boolean | undefined;
  /**
   * The value of `--strategy`. Printed replay commands include it, because a seed generates other faults under another
   * strategy.
   */
  readonly strategy?: string | undefined;
};

export function makeTerminal(options: TerminalOptions): Terminal {
  const { stdout, stderr, env } = process;
  const strategy = options.strategy === undefined ? "" : ` --strategy ${options.strategy}`;
  const isCi = env["CI"] !== undefined && env["CI"] !== "" && env["CI"] !== "false";
  return {
    out: (text) => void stdout.write(restoreMarked(printable(text))),
    err: (text) => void stderr.write(restoreMarked(printable(text))),
    status: (text) => void stderr.write(`\r\u001b[K${restoreMarked(printable(text))}`),
    // stdout and stderr share one style, so by default it has colour only if both are terminals.
    style: markedStyle(makeStyle(options.color, stdout.isTTY === true && stderr.isTTY === true, env)),
    isLive: stderr.isTTY === true && !isCi && env["TERM"] !== "dumb",
    isQuiet: options.quiet ?? false,
    isVerbose: options.verbose ?? false,
    command: (words) => `${toolCommand()} ${words}`,
    replayCommand: (repro, scenario, seed) =>
      `${toolCommand()} replay ${repro === null ? `${shellPath(scenario)} ${shellFlag("--seed", seed)}${strategy}` : shellPath(shortPath(repro))}`,
  };
}

/** Prints an exported document to stdout. Unlike `Terminal.out`, it does not mask passwords. */
export function printData(text: string): void {
  process.stdout.write(escapeCommands(text));
}

/**
 * Returns the path relative to the working directory if that is shorter. Printed commands are meant to be pasted in the
 * same directory.
 */
export function shortPath(file: string): string {
  const relative = path.relative(process.cwd(), file);
  return relative.length < file.length ? relative : file;
}

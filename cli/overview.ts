/** The text of `seedbed --help` before and after the global flags. It fits 80 columns without wrapping. */
import { DEFINITIONS, GROUPS } from "./definitions/index.ts";

export function overview(): string {
  const width = Math.max(...DEFINITIONS.map(({ name }) => name.length));
  const sections = GROUPS.map(({ title, commands }) =>
    [`${title}:`, ...commands.map(({ name, summary }) => `  seedbed ${name.padEnd(width)}  ${summary}`)].join("\n"),
  );
  return [
    "Usage: seedbed <command> [options]",
    "Deterministic simulation and fault injection for distributed systems.",
    ...sections,
  ].join("\n\n");
}

export const EPILOGUE: string = `Run seedbed <command> --help for the arguments and flags of a command.

Exit codes: 0 passed, 1 failed, 2 unknown, 3 nondeterminism, 4 nothing matched,
64 usage error, 69 server cannot start, 70 internal error, 130 interrupted.`;

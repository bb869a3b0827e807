/** The text of `seedbed --help` before and after the global flags. It fits 80 columns without wrapping. */
import { GROUPS } from "./definitions/index.ts";

/** Returns the overview of commands. Only the main commands have summaries, so that a newcomer sees where to begin. */
export function overview(): string {
  const { title, commands } = GROUPS[0]!;
  const others = GROUPS.slice(1);
  const nameWidth = Math.max(...commands.map(({ name }) => name.length));
  const titleWidth = Math.max(...others.map((group) => group.title.length));
  const main = commands.map(({ name, summary }) => `  seedbed ${name.padEnd(nameWidth)}  ${summary}`);
  const more = others.map(
    (group) => `  ${group.title.padEnd(titleWidth)}  ${group.commands.map(({ name }) => name).join(", ")}`,
  );
  return [
    "Usage: seedbed <command> [options]",
    "Deterministic simulation and fault injection for distributed systems.",
    [`${title}:`, ...main].join("\n"),
    ["More commands:", ...more].join("\n"),
  ].join("\n\n");
}

export const EPILOGUE: string = `Run seedbed <command> --help for the arguments and flags of a command.

Exit codes: 0 passed, 1 failed, 2 unknown, 3 nondeterminism, 4 nothing matched,
64 usage error, 69 server cannot start, 70 internal error, 130 interrupted.`;

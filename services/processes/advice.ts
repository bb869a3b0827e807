/**
 * Builds the error message for a project command that fails: its output, its environment variables, and advice on what
 * to do next.
 */
import { UsageError } from "../../runtime/command/errors.ts";
import { escapeControls } from "../../runtime/text/printable.ts";
import type { Stack } from "./stack.ts";

const HINTS: readonly (readonly [RegExp, string])[] = [
  [
    /\b(?:SSL|TLS)\b.*\b(?:required|not enabled)|not support (?:SSL|secure)/i,
    "the private servers have no TLS. Turn it off in the application's settings, with --env NAME=value.",
  ],
  [
    /(?:relation|table) .*(?:does not|doesn't) exist|pending.?migration/i,
    "the database starts empty. Pass the project's migrate and seed commands with --prepare.",
  ],
  [
    /ECONNREFUSED|ENOTFOUND|EAI_AGAIN|connection refused|name resolution|translate host|network is unreachable|can't (?:connect|reach)/i,
    "only the private servers can be reached. Point the application at $DATABASE_URL or $REDIS_URL, or name the address that it uses: --server postgres@db:5433. Install packages beforehand.",
  ],
  [/EADDRINUSE|address already in use/i, "each command needs a port of its own. Let it listen on $PORT."],
  [
    /not found|no such file|ENOENT|cannot (?:find|load)|no module named/i,
    "check that the command works in this folder. If it needs a folder outside of the project, add --files FOLDER.",
  ],
  [
    /permission denied|read-only file|EACCES|EROFS/i,
    "the commands have no privileges. They can write only to files that you own, and listen only on ports above 1023.",
  ],
];
const OTHERWISE = "check these variables, and that the command works in this folder.";

/**
 * Returns lines of an error message that list the variables which Seedbed set for a command, and say how to change
 * them. These variables override the application's own settings.
 */
export function variableLines(stack: Stack, name: string): string[] {
  const { env = {} } = stack.launch;
  const own = Object.entries(stack.variablesOf(name)).filter(([key]) => !Object.hasOwn(env, key));
  const urls = own.filter(([key]) => key.endsWith("_URL"));
  return [
    ...[...stack.selfCalls].map(
      (port) =>
        `The application connected to its own port ${port} while a request waited. Check the addresses of its servers.`,
    ),
    "Seedbed set these variables, which override .env, and which an application may prefer to its other settings:",
    ...urls.map(([key, value]) => `  ${key}=${value}`),
    `  ${[...own.filter((each) => !urls.includes(each)).map(([key]) => key), "PORT"].join(", ")}`,
    `It gets no variables of your shell. Set or replace one with --env NAME=value, or begin the command with "unset NAME;".`,
  ];
}

/**
 * Returns the error for a failed command. It advises `next`, if given, and adds any hint that matches the command's
 * output.
 */
export function commandError(
  stack: Stack,
  { name, command }: { readonly name: string; readonly command: string },
  what: string,
  next: string = OTHERWISE,
): UsageError {
  const output = stack.sandbox.lastOutputOf(name);
  const hint = HINTS.find(([pattern]) => output.some((line) => pattern.test(line)))?.[1];
  const steps = next === OTHERWISE ? [hint ?? next] : [next, ...(hint === undefined ? [] : [hint])];
  return new UsageError(
    [
      `\`${escapeControls(command)}\` ${what}.`,
      ...output,
      ...variableLines(stack, name),
      ...steps.map((each) => `next: ${each}`),
    ].join("\n"),
  );
}

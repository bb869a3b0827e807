/** The error for a command of the project that fails: its last output, and the next step. */
import { UsageError } from "../../runtime/errors.ts";
import { escapeControls } from "../../runtime/printable.ts";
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
const OTHERWISE =
  "check that the command works in this folder. It gets no variables of your shell: pass them with --env NAME=value.";

/** `next` is the next step unless the output suggests one. */
export function commandError(
  { sandbox }: Stack,
  { name, command }: { readonly name: string; readonly command: string },
  what: string,
  next: string = OTHERWISE,
): UsageError {
  const output = sandbox.lastOutputOf(name);
  const hint = HINTS.find(([pattern]) => output.some((line) => pattern.test(line)))?.[1];
  const steps = next === OTHERWISE ? [hint ?? next] : [next, ...(hint === undefined ? [] : [hint])];
  return new UsageError(
    [`\`${escapeControls(command)}\` ${what}.`, ...output, ...steps.map((each) => `next: ${each}`)].join("\n"),
  );
}

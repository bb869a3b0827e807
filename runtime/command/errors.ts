/** A user error, printed without a stack trace and with exit code 64. Any other error is internal, exit code 70. */
export class UsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = "UsageError";
  }
}

/**
 * An error in a workload that the user supplied. The message begins with the word `workload`, so that the caller can
 * replace it with the name that the user's file has for the workload.
 */
export class WorkloadError extends UsageError {}

/** A mistake in a scenario that only a run reveals, and that every run would repeat. It ends the command. */
export class DefinitionError extends UsageError {}

/** The exit codes of the command line. Their numbers never change. */
export const EXIT = {
  held: 0,
  failed: 1,
  unknown: 2,
  nondeterminism: 3,
  nothingMatched: 4,
  usage: 64,
  cannotStart: 69,
  internal: 70,
  interrupted: 130,
} as const;

export function exitOfVerdict(verdict: "held" | "failed" | "unknown"): number {
  return EXIT[verdict];
}

/** Exit codes in order of priority. If several apply, the command exits with the earliest in this list. */
const PRECEDENCE: readonly number[] = [70, 64, 130, 3, 1, 2, 4, 0];

export function worstExit(codes: Iterable<number>): number {
  const all = new Set(codes);
  return PRECEDENCE.find((code) => all.has(code)) ?? 0;
}

/** Formats a value for a message: as JSON, truncated to 80 characters. */
export function quoted(value: unknown): string {
  const text = JSON.stringify(value) ?? "undefined";
  return text.length > 80 ? `${text.slice(0, 77)}...` : text;
}

const PATH_SHOWN_MAX = 1_000;

/** Formats a path for a message. A very long path is truncated, because it would bury the rest of the message. */
export function shownPath(file: string): string {
  return file.length > PATH_SHOWN_MAX ? `${file.slice(0, PATH_SHOWN_MAX - 1)}…` : file;
}

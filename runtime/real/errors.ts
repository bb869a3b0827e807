/** The errors of the production host. */
import { recognizeCopies } from "../../sim/copies.ts";

export type StartErrorCode = "options" | "port" | "locked" | "damaged" | "newer" | "foreign" | "empty" | "disk";

/** Thrown when the host cannot start. The message is written for the operator, and needs no stack trace. */
export class StartError extends Error {
  static {
    recognizeCopies(StartError, "StartError");
  }

  readonly code: StartErrorCode;
  constructor(code: StartErrorCode, message: string) {
    super(message);
    this.name = "StartError";
    this.code = code;
  }
}

/** The code of a system error, such as "ENOENT". */
export function codeOf(error: unknown): string | undefined {
  const code = (error as { readonly code?: unknown } | null)?.code;
  return typeof code === "string" ? code : undefined;
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

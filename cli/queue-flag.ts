/** The flag `--queue`. Its address can come from the environment, which keeps a password out of process lists. */
import { UsageError } from "../runtime/errors.ts";
import { type TextFlag, text } from "./flags.ts";

const VARIABLE = "SEEDBED_QUEUE";

/** Throws UsageError where the variable is not set. */
export function queueFromEnvironment(): string {
  const address = process.env[VARIABLE] ?? "";
  if (address === "") throw new UsageError(`--queue needs an address: give redis://host:port, or set ${VARIABLE}.`);
  return address;
}

/** Without a value the flag means the address in the environment. The variable alone starts no queue. */
export function queueFlag(describe: string): Omit<TextFlag, "requiresArg"> {
  const flag = text("queue", `${describe} (default address: ${VARIABLE})`);
  const coerce = (value: unknown): string | undefined => {
    // --no-queue
    if (value === false) return undefined;
    return value === "" ? queueFromEnvironment() : flag.coerce(value);
  };
  return { type: "string", describe: flag.describe, coerce };
}

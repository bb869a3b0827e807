/** Reads the Redis address for `--queue` from the environment, which keeps its password out of process lists. */
import { UsageError } from "../runtime/command/errors.ts";

export const QUEUE_VARIABLE = "SEEDBED_QUEUE";

/** Returns the address in SEEDBED_QUEUE. Throws UsageError if the variable is not set. */
export function queueFromEnvironment(): string {
  const address = process.env[QUEUE_VARIABLE] ?? "";
  if (address === "")
    throw new UsageError(`--queue needs an address: give redis://host:port, or set ${QUEUE_VARIABLE}.`);
  return address;
}

/** Commands that take from the first of several keys that has something, and may block until one has. */
import type { Call } from "../command.ts";
import { NO_ARRAY, type Reply } from "../reply.ts";

/** Undefined where the key has nothing. */
export type Pop = (call: Call, key: string) => Reply | undefined;

/** Without `timeoutMs` it does not block. */
export function popFirst(call: Call, keys: readonly string[], pop: Pop, timeoutMs?: number): Reply {
  for (const key of keys) {
    const reply = pop(call, key);
    if (reply !== undefined) return reply;
  }
  return timeoutMs === undefined ? NO_ARRAY : call.wait({ keys, timeoutMs, attempt: pop });
}

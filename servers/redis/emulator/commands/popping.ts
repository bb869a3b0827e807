/** Shared logic of the commands that pop from the first non-empty key of several, and may block until there is one. */
import type { Call } from "../command.ts";
import { NO_ARRAY, type Reply } from "../reply.ts";

/** Pops from one key and returns the reply, or undefined if the key is empty. */
export type Pop = (call: Call, key: string) => Reply | undefined;

/** Pops from the first non-empty key. If all are empty, it blocks only if `timeoutMs` is given. */
export function popFirst(call: Call, keys: readonly string[], pop: Pop, timeoutMs?: number): Reply {
  for (const key of keys) {
    const reply = pop(call, key);
    if (reply !== undefined) return reply;
  }
  return timeoutMs === undefined ? NO_ARRAY : call.wait({ keys, timeoutMs, attempt: pop });
}

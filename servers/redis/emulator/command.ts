/** What a command is, and what it may use while it runs. */
import type { Client } from "./client.ts";
import type { Database } from "./database.ts";
import type { Redis } from "./redis.ts";
import type { Reply } from "./reply.ts";

/**
 * `write`: may change data. `noscript`: no script may call it. `immediate`: runs inside of MULTI instead of being queued.
 * `subscribed`: allowed while the client listens to channels. `noauth`: allowed before the client has authenticated.
 */
export type Flag = "write" | "noscript" | "immediate" | "subscribed" | "noauth";

export type Command = {
  /** Words with the name; negative: at least so many. */
  readonly arity: number;
  readonly flags: readonly Flag[];
  readonly run: (call: Call, args: readonly string[]) => Reply;
};

/** By name in small letters; "object|encoding" is a command below another. */
export type Commands = { readonly [name: string]: Command };

export type Call = {
  readonly redis: Redis;
  readonly client: Client;
  readonly db: Database;
  /** Milliseconds since 1970, the same throughout a command. */
  readonly nowMs: number;
  /** Adds to what goes to the append-only file instead of the command itself: commands with the same effect, or none. */
  readonly replicate: (...commands: (readonly string[])[]) => void;
  /**
   * Lets the client wait until `attempt` gives an answer, which is tried whenever one of the keys has changed.
   * `timeoutMs`: 0 is forever; after it the client gets a null array.
   */
  readonly wait: (wait: Wait) => Reply;
};

export type Wait = {
  readonly keys: readonly string[];
  readonly timeoutMs: number;
  /** The reply inside a transaction or a script, where nothing blocks. Default: a null array. */
  readonly nested?: Reply;
  readonly attempt: (call: Call, key: string) => Reply | undefined;
};

export const reads = (arity: number, run: Command["run"], ...flags: Flag[]): Command => ({ arity, flags, run });
export const writes = (arity: number, run: Command["run"], ...flags: Flag[]): Command => ({
  arity,
  flags: ["write", ...flags],
  run,
});

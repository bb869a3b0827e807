/** The types that define a Redis command, and the context available to it while it runs. */
import type { Client } from "./client.ts";
import type { Database } from "./database.ts";
import type { Redis } from "./redis.ts";
import type { Reply } from "./reply.ts";

/**
 * The flags of a Redis command:
 * - `write`: it may change data.
 * - `noscript`: scripts may not call it.
 * - `immediate`: after MULTI, it runs at once instead of being queued.
 * - `subscribed`: it is allowed while the client is subscribed to channels.
 * - `noauth`: it is allowed before authentication.
 * - `unsupported`: Redis has it, and this emulator refuses it.
 */
export type Flag = "write" | "noscript" | "immediate" | "subscribed" | "noauth" | "unsupported";

export type Command = {
  /** The number of words in the command, including its name. A negative arity -n means at least n. */
  readonly arity: number;
  readonly flags: readonly Flag[];
  readonly run: (call: Call, args: readonly string[]) => Reply;
};

/** A table of commands by lower-case name. A subcommand is named like "object|encoding". */
export type Commands = { readonly [name: string]: Command };

export type Call = {
  readonly redis: Redis;
  readonly client: Client;
  readonly db: Database;
  /** The current Unix time, which stays constant throughout a command. */
  readonly nowMs: number;
  /**
   * Records equivalent commands in the append-only file in place of the running command. Called without arguments, it
   * records nothing.
   */
  readonly replicate: (...commands: (readonly string[])[]) => void;
  /**
   * Blocks the client until `attempt` returns a reply. `attempt` is retried whenever one of the keys changes. After
   * `timeoutMs` (0 means never), the client gets a null array.
   */
  readonly wait: (wait: Wait) => Reply;
};

export type Wait = {
  readonly keys: readonly string[];
  readonly timeoutMs: number;
  /**
   * The immediate reply when the command runs inside a transaction or a script, where it cannot block. Default: a null
   * array.
   */
  readonly nested?: Reply;
  readonly attempt: (call: Call, key: string) => Reply | undefined;
  /**
   * For a command that waits for something other than a key: returns its reply, or undefined if it keeps waiting.
   * `isLate` is true once the timeout has expired.
   */
  readonly poll?: (isLate: boolean) => Reply | undefined;
};

export const reads = (arity: number, run: Command["run"], ...flags: Flag[]): Command => ({ arity, flags, run });
export const writes = (arity: number, run: Command["run"], ...flags: Flag[]): Command => ({
  arity,
  flags: ["write", ...flags],
  run,
});

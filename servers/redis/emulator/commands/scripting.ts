/**
 * The Redis commands for Lua scripts: EVAL, EVALSHA and SCRIPT. The append-only file records a script's effects, not
 * the script.
 */
import { type Call, type Command, type Commands, reads } from "../command.ts";
import { RedisError } from "../errors.ts";
import type { Scripts } from "../lua/scripts.ts";
import { integerOf } from "../numbers.ts";
import { OK } from "../reply.ts";

export const SCRIPTING: Commands = {
  eval: evaluating("source", false),
  eval_ro: evaluating("source", true),
  evalsha: evaluating("hash", false),
  evalsha_ro: evaluating("hash", true),
  "script|load": reads(3, (call, [source]) => load(call, source!), "noscript"),
  "script|exists": reads(-3, (call, hashes) => hashes.map((hash) => Number(scriptsOf(call).has(hash))), "noscript"),
  "script|flush": reads(
    -2,
    (call, options) => {
      if (!/^(?:a?sync)?$/i.test(options.join(" ")))
        throw new RedisError("ERR SCRIPT FLUSH only support SYNC|ASYNC option");
      scriptsOf(call).flush();
      return OK;
    },
    "noscript",
  ),
};

/** True if the Lua engine must be loaded before this command runs. */
export const needsLua = ([name]: readonly string[]): boolean => /^(?:eval|script$)/i.test(name!);

function scriptsOf({ redis }: Call): Scripts {
  if (redis.scripts !== null) return redis.scripts;
  return redis.refuse("scripts without a Lua engine", "Install it: npm install --save-dev wasmoon-lua5.1");
}

function load(call: Call, source: string): string {
  return source.startsWith("#!lua") ? call.redis.refuse("scripts that begin with #!lua") : scriptsOf(call).load(source);
}

function evaluating(given: "source" | "hash", isReadOnly: boolean): Command {
  const run: Command["run"] = (call, [script, size, ...args]) => {
    const count = integerOf(size!);
    if (count > args.length) throw new RedisError("ERR Number of keys can't be greater than number of args");
    if (count < 0) throw new RedisError("ERR Number of keys can't be negative");
    const scripts = scriptsOf(call);
    const hash = given === "source" ? load(call, script!) : script!;
    return scripts.run(hash, { call, keys: args.slice(0, count), args: args.slice(count), isReadOnly });
  };
  return reads(-3, run, "noscript");
}

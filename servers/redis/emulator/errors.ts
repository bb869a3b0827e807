/**
 * The errors that Redis returns for invalid commands. Each message begins with an upper-case code on which clients act.
 */
export class RedisError extends Error {}

export const wrongType = (): RedisError =>
  new RedisError("WRONGTYPE Operation against a key holding the wrong kind of value");
export const syntaxError = (): RedisError => new RedisError("ERR syntax error");
export const noSuchKey = (): RedisError => new RedisError("ERR no such key");
export const badSubcommand = (container: string, name: string): RedisError =>
  new RedisError(`ERR unknown subcommand or wrong number of arguments for '${name}'. Try ${container} HELP.`);
export const wrongArity = (name: string): RedisError =>
  new RedisError(`ERR wrong number of arguments for '${name.toLowerCase()}' command`);

/** The Redis commands for managing a connection, such as PING, AUTH, HELLO, SELECT and CLIENT. */
import { type Call, type Commands, reads } from "../command.ts";
import { RedisError, syntaxError } from "../errors.ts";
import { integerOf, parseInteger } from "../numbers.ts";
import { OK, type Protocol, type Reply } from "../reply.ts";
import type { Client } from "../client.ts";
import { VERSION } from "../version.ts";
import { unsubscribeAll } from "../channels.ts";

export const CONNECTION: Commands = {
  ping: reads(
    -1,
    ({ client }, args) => {
      if (args.length > 1) throw new RedisError("ERR wrong number of arguments for 'ping' command");
      if (client.isSubscribed && client.protocol === 2) return ["pong", args[0] ?? ""];
      return args[0] ?? { kind: "status", text: "PONG" };
    },
    "subscribed",
  ),
  echo: reads(2, (_, [text]) => text!),
  select: reads(2, ({ client, redis }, [index]) => {
    const number = integerOf(index!);
    if (redis.databases[number] === undefined) throw new RedisError("ERR DB index is out of range");
    client.selected = number;
    return OK;
  }),
  quit: reads(
    -1,
    ({ client }) => {
      client.isClosing = true;
      return OK;
    },
    ...(["noscript", "immediate", "subscribed", "noauth"] as const),
  ),
  reset: reads(
    1,
    ({ client, redis }) => {
      client.endTransaction();
      unsubscribeAll(client);
      Object.assign(client, { selected: 0, protocol: 2, name: "", isAuthenticated: redis.options.requirepass === "" });
      return { kind: "status", text: "RESET" };
    },
    ...(["noscript", "immediate", "subscribed", "noauth"] as const),
  ),
  auth: reads(
    -2,
    (call, args) => {
      if (args.length > 2) throw syntaxError();
      if (args.length === 1 && call.redis.options.requirepass === "" && call.redis.options["any-login"] === "no")
        throw new RedisError(
          "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?",
        );
      authenticate(call, args.at(-2) ?? "default", args.at(-1)!);
      return OK;
    },
    "noscript",
    "noauth",
  ),
  hello: reads(-1, hello, "noscript", "noauth"),
  "client|id": reads(2, ({ client }) => client.id, "noscript"),
  "client|getname": reads(2, ({ client }) => (client.name === "" ? null : client.name), "noscript"),
  "client|setname": reads(3, ({ client }, [name]) => setName(client, name!), "noscript"),
  "client|setinfo": reads(4, ({ client }, [name, value]) => setInfo(client, name!, value!), "noscript"),
  // These commands are accepted without effect, because this server never evicts keys.
  "client|no-evict": reads(3, onOrOff, "noscript"),
  "client|no-touch": reads(3, onOrOff, "noscript"),
  "client|info": reads(2, ({ client }) => ({ kind: "verbatim", text: describe(client) }), "noscript"),
  "client|list": reads(
    -2,
    ({ redis }, filters) => {
      if (filters.length > 0) redis.refuse("CLIENT LIST with a filter");
      return { kind: "verbatim", text: [...redis.clients].map(describe).join("") };
    },
    "noscript",
  ),
};

function hello(call: Call, [version, ...rest]: readonly string[]): Reply {
  const { client, redis } = call;
  const protocol = version === undefined ? client.protocol : parseInteger(version);
  if (protocol === null) throw new RedisError("ERR Protocol version is not an integer or out of range");
  if (protocol !== 2 && protocol !== 3) throw new RedisError("NOPROTO unsupported protocol version");
  for (let i = 0; i < rest.length; i++) {
    const option = rest[i]!.toLowerCase();
    if (option === "auth" && i + 2 < rest.length) authenticate(call, rest[++i]!, rest[++i]!);
    else if (option === "setname" && i + 1 < rest.length) setName(client, rest[++i]!);
    else throw new RedisError(`ERR Syntax error in HELLO option '${rest[i]}'`);
  }
  if (!client.isAuthenticated)
    throw new RedisError(
      "NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time",
    );
  client.protocol = protocol as Protocol;
  const facts: [string, Reply][] = [
    ["server", "redis"],
    ["version", VERSION],
    ["proto", protocol],
    ["id", client.id],
    ["mode", "standalone"],
    ["role", "master"],
    ["modules", []],
  ];
  return redis.clients.has(client) ? { kind: "map", pairs: facts } : null;
}

/**
 * Authenticates a client, or throws. The only user is "default", and without `requirepass` it accepts any password.
 * With `any-login`, every login succeeds.
 */
function authenticate({ client, redis }: Call, user: string, password: string): void {
  // Convert the password to one character per byte, which is how command arguments are represented.
  const expected = Buffer.from(redis.options.requirepass).toString("latin1");
  const isWrong = user !== "default" || (expected !== "" && password !== expected);
  if (isWrong && redis.options["any-login"] === "no")
    throw new RedisError("WRONGPASS invalid username-password pair or user is disabled.");
  client.isAuthenticated = true;
}

function setName(client: Client, name: string): Reply {
  if (!/^[!-~]*$/.test(name))
    throw new RedisError("ERR Client names cannot contain spaces, newlines or special characters.");
  client.name = name;
  return OK;
}

function setInfo(client: Client, name: string, value: string): Reply {
  if (!/^lib-(?:name|ver)$/i.test(name)) throw new RedisError(`ERR Unrecognized option '${name}'`);
  if (!/^[!-~]*$/.test(value))
    throw new RedisError(`ERR ${name} cannot contain spaces, newlines or special characters.`);
  client.library[name.toLowerCase()] = value;
  return OK;
}

function onOrOff(_call: Call, [value]: readonly string[]): Reply {
  if (!/^(?:on|off)$/i.test(value!)) throw syntaxError();
  return OK;
}

function describe({
  id,
  address,
  name,
  selected,
  channels,
  patterns,
  queue,
  watched,
  protocol,
  library,
}: Client): string {
  const facts = { id, addr: address, name, db: selected, sub: channels.size, psub: patterns.size };
  const more = { multi: queue?.length ?? -1, watch: watched.length, resp: protocol };
  return `${Object.entries({ ...facts, ...more, ...library })
    .map(([key, value]) => `${key}=${value}`)
    .join(" ")}\n`;
}

/** What the proxy does with bytes, however the network splits them. */
import { EventEmitter } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import fc from "fast-check";
import { expect, test } from "vitest";
import { STANDALONE as MYSQL } from "../../servers/mysql/standalone.ts";
import { CAPABILITY, framed, loginIn, loginPayload } from "../../servers/mysql/wire.ts";
import { postgres } from "../../servers/postgres/decoder.ts";
import { STANDALONE as POSTGRES } from "../../servers/postgres/standalone.ts";
import { message } from "../../servers/postgres/wire.ts";
import { commandOf } from "../../servers/redis/resp.ts";
import { STANDALONE as REDIS } from "../../servers/redis/standalone.ts";
import { linkOver } from "./link.ts";

const SEEDED = { seed: 1, numRuns: 30 };
const joined = (...parts) => Buffer.concat(parts.map((each) => Buffer.from(each)));
const startup = (database) => message("", 3 << 16, "user", "ann", "database", database, "");
const parse = (name, sql) => message("P", name, sql, Buffer.alloc(2));
const execute = (name) => [message("B", "", name, Buffer.alloc(6)), message("E", "", 0), message("S")];

test.each([
  ["Postgres", POSTGRES, (text) => (text.length % 2 ? message("Q", text) : joined(parse("", text), ...execute("")))],
  ["MySQL", MYSQL, (text) => framed([joined([3], text)], 0)],
  ["Redis", REDIS, (text) => joined(commandOf(["SET", text, "\r\n*1\r\n"]))],
])("bytes for %s are whole exactly at the end of a request", (_name, { isWhole }, requestOf) => {
  const holds = (texts) => {
    const requests = texts.map(requestOf);
    const bytes = joined(...requests);
    const ends = Array.from(bytes, (_, i) => i + 1).filter((end) => isWhole(bytes.subarray(0, end)));
    expect(ends).toEqual(requests.map((_, i) => joined(...requests.slice(0, i + 1)).length));
  };
  fc.assert(fc.property(fc.array(fc.string(), { maxLength: 4 }), holds), SEEDED);
  const survives = (bytes) => typeof isWhole(joined(bytes)) === "boolean";
  fc.assert(fc.property(fc.uint8Array({ minLength: 1 }), survives), { ...SEEDED, numRuns: 500 });
});

/** Calls `check` with what each side has received, for many sizes of chunks. */
function afterLogin({ logIn }, fromClient, fromServer, check) {
  const holds = async (clientSize, serverSize) => {
    const [server, client] = [[], []];
    const socket = Object.assign(new EventEmitter(), { writable: true, write: (bytes) => server.push(bytes) });
    const administrator = { once: turn, databaseFor: (named) => turn(`own_${named}`) };
    const handlers = { onData: (bytes) => client.push(bytes) };
    const link = linkOver(
      socket,
      {},
      () => handlers,
      (wires) => logIn({ ...wires, ...administrator }),
    );
    for (let i = 0; i < fromClient.length + fromServer.length; i++, await turn()) {
      link.write(fromClient.subarray(i * clientSize, (i + 1) * clientSize));
      socket.emit("data", fromServer.subarray(i * serverSize, (i + 1) * serverSize));
    }
    check({ server: joined(...server), client: joined(...client), session: link.session });
  };
  const size = fc.integer({ min: 1, max: 60 });
  return fc.assert(fc.asyncProperty(size, size, holds), { ...SEEDED, numRuns: 15, examples: [[1, 1]] });
}

test("a Postgres login gets no TLS, and the chosen database", () => {
  const [query, replies] = [message("Q", "SELECT 1"), joined(message("R", 0), message("K", 77, 5), message("Z"))];
  return afterLogin(POSTGRES, joined(message("", 80_877_103), startup("shop"), query), replies, (received) =>
    expect(received).toEqual({ server: joined(startup("own_shop"), query), client: joined("N", replies), session: 77 }),
  );
});

test("a MySQL login becomes root's, and the client does not see a change of method", () => {
  const [greeting, ok] = [joined("\n8.4.0\0", [77, 0, 0, 0], Buffer.alloc(40, 255)), Buffer.alloc(7)];
  const login = loginPayload({ flags: CAPABILITY.plugin, mariadbFlags: 0, collation: 45, user: "a", database: "shop" });
  const replies = joined(framed([greeting], 0), framed([joined([0xfe])], 2), framed([ok], 4));
  return afterLogin(MYSQL, framed([login], 1), replies, ({ server, client, session }) => {
    expect(loginIn(server.subarray(4))).toMatchObject({ user: "root", database: "own_shop" });
    expect([server.subarray(-4), client.subarray(-11), session]).toEqual([joined([0, 0, 0, 3]), framed([ok], 2), 77]);
  });
});

test.each([
  [commandOf(["AUTH", "secret"]), commandOf(["AUTH", "default", "any"])],
  [commandOf(["hello", "3", "auth", "ann", "secret"]), commandOf(["hello", "3", "auth", "default", "any"])],
  ...[commandOf(["GET", "auth"]), "PING\n", "*x\r\n\0"].map((each) => [each, each]),
])("Redis gets %j as %j", (sent, passed) => {
  expect(REDIS.isWhole(joined(sent))).toBe(true);
  return afterLogin(REDIS, joined(sent), joined("+OK\r\n"), ({ server }) => expect(`${server}`).toBe(passed));
});

test("the client of a wrapped Postgres statement gets only its own replies", () => {
  const done = (tag) => joined(message("C", tag), message("Z", joined("I")));
  const added = (tag) => joined(message("3"), message("1"), message("2"), done(tag));
  const own = joined(message("1"), message("2"), done("DELETE 1"));
  const { reply } = postgres().wrapping;
  expect(reply(joined(added("BEGIN"), own))).toBeUndefined();
  expect(reply(joined(added("BEGIN"), own, added("COMMIT")))).toEqual(own);
});

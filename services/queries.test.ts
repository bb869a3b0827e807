import * as fc from "fast-check";
import { expect, test } from "vitest";
import { parsePostgresAnswer } from "../servers/postgres/query.ts";
import { parseRedisAnswer } from "../servers/redis/query.ts";

function expectOnlyWhole(parse, bytes, expected) {
  expect(parse(bytes)).toEqual(expected);
  for (let length = 0; length < bytes.length; length++) expect(parse(bytes.subarray(0, length))).toBeUndefined();
}

const text = fc.string({ unit: fc.constantFrom("a", "é", "\r", "\n", "$", "😀"), maxLength: 6 });

test("a Redis reply is read once it is complete, and not before", () => {
  const { reply } = fc.letrec((tie) => ({
    reply: fc.oneof({ maxDepth: 2 }, text, fc.integer(), fc.constant(null), fc.array(tie("reply"), { maxLength: 3 })),
  }));
  const encode = (value) => {
    if (Array.isArray(value)) return `*${value.length}\r\n${value.map(encode).join("")}`;
    if (typeof value === "string") return `$${Buffer.byteLength(value)}\r\n${value}\r\n`;
    return value === null ? "$-1\r\n" : `:${value}\r\n`;
  };
  const property = fc.property(reply, (value) =>
    expectOnlyWhole(parseRedisAnswer, Buffer.from(encode(value)), { reply: value }),
  );
  fc.assert(property, { seed: 1 });
  expect(parseRedisAnswer(Buffer.from("-ERR no\r\n"))).toEqual({ error: "ERR no" });
});

test("the rows of a Postgres query are read once the server is ready again", () => {
  const int32 = (n) => Buffer.from([n >> 24, n >> 16, n >> 8, n]);
  const message = (type, body) => Buffer.concat([Buffer.from(type), int32(body.length + 4), body]);
  const ready = message("Z", Buffer.from("I"));
  const row = (value) =>
    message("D", Buffer.concat([Buffer.from([0, 1]), int32(Buffer.byteLength(value)), Buffer.from(value)]));
  const property = fc.property(fc.array(text, { maxLength: 3 }), (values) =>
    expectOnlyWhole(parsePostgresAnswer, Buffer.concat([ready, ...values.map(row), ready]), {
      columns: [],
      rows: values.map((value) => [value]),
    }),
  );
  fc.assert(property, { seed: 1 });
  expect(parsePostgresAnswer(message("E", Buffer.from("SERROR\0Mno table\0\0")))).toEqual({ error: "no table" });
});

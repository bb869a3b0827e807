import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { Reader } from "./kit/reader.ts";
import { resolverOf } from "./kit/statement.ts";
import { mysql } from "./mysql/decoder.ts";
import { mysqlStatement } from "./mysql/statement.ts";
import { COMMAND, command, errorPayload, framed } from "./mysql/wire.ts";
import { postgres } from "./postgres/decoder.ts";
import { postgresStatement } from "./postgres/statement.ts";
import { sqliteStatement } from "./sqlite/statement.ts";

const resolve = resolverOf([
  ...["shows", "seats", "tickets", "notes"].map((name) => ["table", name]),
  ...[
    ["parent", "seats", "shows"],
    ["cascade", "shows", "seats"],
    ["cascade", "seats", "tickets"],
  ],
  ...[
    ["opaque", "free"],
    ["opaque", "book"],
    ["trigger", "notes"],
  ],
]);

describe.each([postgresStatement, mysqlStatement, sqliteStatement])("%o", (statementOf) => {
  const known = (facts) => ({ role: "data", isUnknown: false, ...facts });
  test.each([
    ["/* app */ BEGIN", { role: "begin" }],
    ["ROLLBACK TRANSACTION TO SAVEPOINT a", { role: "data" }],
    ["SELECT 1", { role: "housekeeping" }],
    ["SELECT 1; UPDATE tickets SET n = 1", known({ writes: ["tickets"] })],
    ["BEGIN; UPDATE tickets SET n = 1; COMMIT", { role: "commit", writes: ["tickets"] }],
    ['SELECT * FROM notes, app."Seats" s FOR UPDATE', known({ reads: ["notes", "seats"], writes: [], locks: true })],
    ["INSERT INTO seats VALUES ('first; begin again')", known({ reads: ["shows"], writes: ["seats"] })],
    ["DELETE FROM shows WHERE id = 1", known({ writes: ["shows", "seats", "tickets"] })],
  ])("%s", (sql, facts) => expect(resolve(statementOf(sql))).toMatchObject(facts));

  test.each([
    "SELECT book(1)",
    "SELECT 1 FROM seats, free",
    "SELECT * FROM absent",
    "DELETE FROM notes",
    "UPDATE tickets, seats SET n = 1",
    "CALL f()",
    "SELEC",
  ])("%s is unknown", (sql) => expect(resolve(statementOf(sql)).isUnknown).toBe(true));

  test("strings and comments change no fact, and no text is an error", () => {
    const words = fc.constantFrom("'", '"', "`", ";", "--", "#", "(", "COMMIT", "FROM free", "UPDATE seats", "é", "\n");
    const property = fc.property(fc.array(words), (list) => {
      const text = list.join(" ");
      statementOf(text);
      const sql = `/* ${text} */ SELECT '${text.replaceAll("'", "''")}' FROM tickets`;
      expect(resolve(statementOf(sql))).toMatchObject(known({ reads: ["tickets"], writes: [], locks: false }));
    });
    fc.assert(property, { seed: 1 });
  });
});

test("a statement that is too deep for the parser is unknown, and the next one is parsed", () => {
  expect(postgresStatement(`SELECT ${"1+".repeat(40_000)}1`).isUnknown).toBe(true);
  expect(postgresStatement("TABLE seats").reads).toEqual(["seats"]);
});

test("the replies say whether a transaction is open", () => {
  const ready = new Reader(postgres().response).read(Buffer.from("Z\0\0\0\x05TZ\0\0\0\x05EZ\0\0\0\x05I"));
  expect(ready.map(({ isInTransaction }) => isInTransaction)).toEqual([true, true, false]);
  const { request, response } = mysql();
  const ok = (status) => Buffer.from([0, 0, 0, status, 0, 0, 0]);
  const states = [ok(1), errorPayload(1062, "23000", ""), errorPayload(1213, "40001", ""), ok(2)].map((payload) => {
    request(framed([command(COMMAND.query, "DELETE FROM seats")], 0));
    return response(framed([payload], 1)).value.isInTransaction;
  });
  expect(states).toEqual([true, undefined, false, false]);
});

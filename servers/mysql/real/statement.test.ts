import * as fc from "fast-check";
import { expect, test } from "vitest";
import { ServerError } from "../../kit/channel.ts";
import { settingsOf } from "./settings.ts";
import { codeOf, originalName, remainderOf, statementOf } from "./statement.ts";

test.each([
  ["LOAD DATA LOCAL INFILE 'a' INTO TABLE t", "files"],
  ["SELECT 1; select * from t into outfile 'a'", "files"],
  ["/*!50000 INSTALL PLUGIN a SONAME 'a.so' */", "plugin"],
  ["CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'db'", "replication"],
  ["shutdown", "SHUTDOWN"],
  ["XA START 'a'", "XA"],
  ["CREATE DEFINER=`a`@`b` EVENT e ON SCHEDULE EVERY 1 DAY DO SELECT 1", "event"],
  ["SET @@timestamp = 1", "SET timestamp"],
  ["SET GLOBAL wait_timeout = 1", "wait_timeout"],
  ["SET SESSION max_execution_time=100", "time limit"],
  ["SELECT /*+ MAX_EXECUTION_TIME(5) */ 1", "time limit"],
  ["SELECT * FROM t FOR UPDATE WAIT 5", "lock timeout"],
  ["SELECT uuid_short ()", "random"],
  ["KILL USER a", "KILL"],
  ["UPDATE t SET n = sleep(1)", "SLEEP"],
  ["SELECT get_lock('a', 1), get_lock('b', 1)", "GET_LOCK"],
])("%s is refused", (sql, what) => {
  expect(() => statementOf(sql, true)).toThrow(RegExp(`cannot simulate .*${what}.*\\(in: `));
});

test.each([
  `SELECT 'uuid()', "it\\"s; shutdown", \`sleep\`, t.uuid() -- uuid()\n# sleep(1)\n/* xa start */`,
  "INSERT INTO sleep (a) VALUES (1); CREATE TABLE sleep (a int, KEY sleep (a))",
  "UPDATE jobs SET timestamp = 1, max_execution_time = 5",
  "SET max_execution_time = 0",
])("%s stays as it is", (sql) => {
  expect(statementOf(sql, true).rewritten).toBe(sql);
});

test("a backslash ends no string, unless the session says so", () => {
  expect([true, false].map((escapes) => codeOf("'a\\' B", escapes).trim())).toEqual(["", "b"]);
});

test("the names of columns are those of the original text", () => {
  for (const call of ["Uuid( )", "GET_LOCK(concat('a,', 1), ?)", "sleep(1) + 1"]) {
    const statement = statementOf(`SELECT ${call}`, true);
    expect(statement.rewritten).not.toBe(statement.text);
    expect(originalName(statement.rewritten.slice(7), statement)).toBe(call);
  }
});

test("what is left of a query begins with the statement that waited", () => {
  const left = (sql: string, done: number) => remainderOf(statementOf(sql, true), done, true).text;
  expect(left("BEGIN; SELECT ';';DELETE FROM t; COMMIT", 2)).toBe("DELETE FROM t; COMMIT");
  for (const sql of ["CALL p(); DELETE FROM t", "BEGIN; CALL p()", "BEGIN; UPDATE t SET n = @n := @n + 1"])
    expect(() => left(sql, 1)).toThrow("a lock wait in a stored procedure");
});

test("any text is read or refused, and its code has its length", () => {
  const parts = [
    "'",
    '"',
    "`",
    "\\",
    "-- ",
    "#",
    "\n",
    "/*",
    "/*!",
    "*/",
    ";",
    "select ",
    "uuid()",
    "get_lock(",
    ",",
    ")",
    "\xc0",
  ];
  const read = (sql: string): boolean => {
    try {
      return statementOf(sql, true).code.length === sql.length;
    } catch (error) {
      return error instanceof ServerError;
    }
  };
  fc.assert(fc.property(fc.string({ unit: fc.constantFrom(...parts) }), read), { seed: 1, numRuns: 1_000 });
});

test("an unknown or invalid flag is an error", () => {
  for (const flag of ["--datadir=/a", "--database", "x"])
    expect(() => settingsOf([flag])).toThrow("takes --name=value for");
  expect(() => settingsOf(["--max-connections=0"])).toThrow('must be from 1 to 500, found "0"');
});

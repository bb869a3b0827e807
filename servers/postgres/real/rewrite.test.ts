import fc from "fast-check";
import { loadModule, scanSync } from "libpg-query";
import { expect, test } from "vitest";
import { rewrite, tokensOf } from "./rewrite.ts";
import { untestedIn } from "./settings.ts";
import { Framer, message } from "../wire.ts";

test.each([
  ["SELECT CURRENT_TIMESTAMP, current_time (3)", 'SELECT "current_timestamp"(), "current_time" (3)'],
  ["SELECT 'now'::text::timestamp, 'Yesterday'::date", `SELECT now()::text::timestamp, ("current_date"() - 1)::date`],
  ["SET LOCAL Lock_Timeout TO 5; SHOW lock_timeout", "SET LOCAL seedbed.lock_timeout TO 5; SHOW seedbed.lock_timeout"],
  ["ALTER ROLE a SET statement_timeout = 5", "ALTER ROLE a SET seedbed.statement_timeout = 5"],
  ["SELECT set_config('lock_timeout', $1, true)", "SELECT set_config('seedbed.lock_timeout', $1, true)"],
  [
    "DO 'BEGIN SET lock_timeout = 1; x := localtime; END'",
    `DO 'BEGIN SET seedbed.lock_timeout = 1; x := "localtime"(); END'`,
  ],
  [
    "SELECT timestamp(3) with time zone 'now', CAST('NOW()' AS date), ('today'::text)::date",
    `SELECT now()::timestamp ( 3 ) with time zone, CAST(now() AS date), ("current_date"()::text)::date`,
  ],
  [
    "DO $$ BEGIN EXECUTE format('SELECT current_date, %L, ''localtime'' x', 'current_date'); END $$",
    `DO $$ BEGIN EXECUTE format('SELECT "current_date"(), %L, ''localtime'' x', 'current_date'); END $$`,
  ],
  [
    "SELECT 1 FROM pg_locks WHERE pid = pg_backend_pid()",
    "SELECT 1 FROM pg_locks WHERE pid = seedbed_real_pg_backend_pid()",
  ],
])("%s is rewritten", (sql, rewritten) => {
  expect(rewrite(sql, 15).rewritten).toBe(rewritten);
});

test.each([
  "SELECT 1 AS current_date, t.localtime, \"current_time\", 'now', 'now'::text -- current_date",
  "INSERT INTO notes VALUES ('current_date', $a$ SET lock_timeout = 1; $$ current_date $a$, E'\\' current_date')",
  "UPDATE settings SET lock_timeout = 5",
  "SELECT 1 current_date, pg_backend_pid()",
  "CREATE FUNCTION f(a text DEFAULT 'localtime') RETURNS text AS 'SELECT ''the current_date''' LANGUAGE sql",
  "DO $$ BEGIN UPDATE t SET lock_timeout = 1; RAISE 'after CURRENT_DATE'; EXECUTE q USING 'a' || 'localtime'; END $$",
  "SET transaction_timeout = 5",
  "COPY (SELECT substring(a FROM 'x') FROM t WHERE b SIMILAR TO 'y') TO STDOUT (NULL 'none')",
  "INSERT INTO help VALUES ('COPY t TO PROGRAM ''x''; ALTER SYSTEM')",
])("%s stays as it is", (sql) => {
  expect(rewrite(sql, 15)).toMatchObject({ rewritten: sql });
  expect(rewrite(sql, 15).refused).toBeUndefined();
});

test.each([
  "SELECT 1; copy t (a) from '/etc/passwd' (format csv)",
  "COPY (SELECT 1) TO /* x */ PROGRAM $$true$$",
  'CREATE EXTENSION IF NOT EXISTS "postgres_fdw"',
  "SELECT lo_export(1, 'x')",
])("%s is refused", (sql) => {
  expect(rewrite(sql, 15).refused).toBeDefined();
});

test("strings, names and comments end where Postgres's scanner ends them", async () => {
  await loadModule();
  const inside = fc
    .array(fc.constantFrom("'", '"', "\\", "$", "$a$", "--", "/*", "*/", "x", " "))
    .map((all) => all.join(""));
  const piece = fc.oneof(
    inside.map((text) => `'${text.replaceAll("'", "''")}'`),
    inside.map((text) => `E'${text.replace(/['\\]/g, "\\$&")}'`),
    inside.map((text) => `"x${text.replaceAll('"', '""')}"`),
    inside.map((text) => `$tag$${text} $tag$`),
    inside.map((text) => `/* ${text.replace(/[*/]/g, "")} /* ' */ */`),
    inside.map((text) => `--${text}\n,`),
    fc.constantFrom("e", "a$b$", "current_date", "::", "(", "1.5"),
  );
  const check = (pieces: string[]) => {
    const sql = pieces.join(" ");
    const scanned = scanSync(sql).tokens.map(({ start, end }) => sql.slice(start, end));
    expect(tokensOf(sql).map(({ text }) => text)).toEqual(scanned.filter((text) => !/^(?:--|\/\*)/.test(text)));
  };
  fc.assert(fc.property(fc.array(piece, { minLength: 1 }), check), { seed: 1, numRuns: 300 });
});

test("messages come out whole, however their bytes are cut", () => {
  const check = (texts: string[], size: number) => {
    const [sent, framer, received] = [texts.map((text) => message("Q", text)), new Framer(), []];
    const bytes = Buffer.concat(sent);
    for (let at = 0; at < bytes.length; at += size) {
      framer.add(bytes.subarray(at, at + size));
      for (let next = framer.next(); next !== null; next = framer.next()) received.push(next);
    }
    expect(received).toEqual(sent);
  };
  fc.assert(fc.property(fc.array(fc.string()), fc.integer({ min: 1, max: 30 }), check), { seed: 1 });
});

test("options whose effect is not simulated are listed as untested", () => {
  const texts = ["SET LOCAL synchronous_commit TO 'off'", "CREATE UNLOGGED TABLE t ()", "deadlock_timeout=5s"];
  expect(texts.map((text) => untestedIn(text).length)).toEqual([1, 1, 1]);
  expect(["SET synchronous_commit = on", "SHOW deadlock_timeout"].flatMap(untestedIn)).toEqual([]);
});

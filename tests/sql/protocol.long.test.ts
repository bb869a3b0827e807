/** The same protocol messages get the same replies from `serve sql` and from Postgres. */
import * as net from "node:net";
import { afterAll, beforeAll, expect, inject, onTestFinished, test } from "vitest";
import { PARAMETERS } from "../../systems/sql/session/parameters.ts";
import * as wire from "../../systems/sql/wire/client.fixture.ts";
import "../cli/compiled.ts";
import { type Postgres, startPostgres } from "./postgres.fixture.ts";
import { type SqlProcess, startSql } from "./server.fixture.ts";

const { bind, close, describe, execute, message, parse, query, run, startup, sync } = wire;

let servers: [SqlProcess, Postgres];
beforeAll(async () => {
  servers = await Promise.all([startSql({ main: inject("compiledMain") }), startPostgres()]);
});
afterAll(() => Promise.all(servers.map((server) => server.stop())));

function dial(port: number): wire.RawClient {
  const socket = net.connect(port, "127.0.0.1");
  const client = new wire.RawClient((bytes) => socket.write(bytes));
  socket.on("data", (bytes: Buffer) => client.receive(bytes)).on("close", () => client.receive(null));
  onTestFinished(() => void socket.destroy());
  return client;
}

/** Each text is a Query message. Each array is sent at once with a Sync. */
type Script = readonly (string | readonly Uint8Array[])[];

const [data, done] = [(text: string) => message("d", (output) => output.raw(text)), message("c")];
/** The Sync that follows ends the extended protocol's COPY. */
const copy = (sql: string, ...chunks: string[]): Uint8Array[] => [run(sql), ...chunks.map(data), done];

const SERIES = "select i from generate_series(1, 4) i";
const SCRIPTS: { readonly [name: string]: Script } = {
  "simple queries": [
    ...["", " ; -- nothing", "select 1; select 'é' as b, null", "select 1; selec", "select $1", "select"],
    ...["create table a (i int primary key, v varchar(3))", "insert into a values (1); select 1 / 0", "table a"],
    ...["insert into a values (2); commit; insert into a values (3); select 1 / 0", "table a"],
    ...["insert into a values (4); begin; insert into a values (5)", "rollback", "table a"],
    ...["drop table if exists none", "set client_min_messages = warning; drop table if exists none"],
  ],
  copy: [
    "create table cp (i serial primary key, t varchar(4) check (t <> 'bad'), up int references cp)",
    [query("copy cp from stdin"), data("1\ta\\tb\t2\n2\t\\N"), message("H"), data("\t\\N\n\\.\nignored"), done],
    copy("copy cp (i, t) from stdin (format csv, header)", 'i,t\r\n3,"a\n""é"\r', '\n4,\r\n5,""'),
    copy("copy cp (t, i) from stdin with delimiter '|' null as '-'", "-|6\n\\x41\\101\\\n|7\n"),
    copy("copy cp (i, t) from stdin (format csv, quote '!', escape '@', force_null (t))", "8,!@!@@!\n9,!!\n"),
    ...["1\ta\t1", "x\ta\t1", "10\tbad\t1", "10\tlonger\t1", "10\ta\t99", "10\ta", "10\ta\t1\t1", "\\N\ta\t1"].map(
      (line) => copy("copy cp from stdin", `11\ta\t1\n${line}\n`),
    ),
    ...["10\ta\t1\n11\ta\t1\r\n", "10\t\\xff\t1\n", "10\t\\0\t1\n", "10\t\\.x\t1\n"].map((text) =>
      copy("copy cp from stdin", text),
    ),
    copy("copy cp from stdin csv", '10,"a'),
    [query("copy cp from stdin"), data("10\ta\t1\n"), message("f", (output) => output.text("no more"))],
    ...["copy cp to stdout", "copy cp (t) to stdout (format csv, header, force_quote *); select 1"],
    ...["copy (select t, '\\.' from cp order by i desc) to stdout csv", "copy (select 1 / 0) to stdout"],
    [run("copy (delete from cp where i > 6 returning i) to stdout")],
    ...["none", "cp (none)", "cp (i, i)", "(delete from cp)"].map((source) => `copy ${source} to stdout`),
    ...["format x", "delimiter 'ab'", "delimiter 'a'", "quote 'x'", "header x", "null '\t'", "header, header"].map(
      (option) => `copy cp to stdout (${option})`,
    ),
    ...["begin read only", "copy cp from stdin", "rollback", "begin", "vacuum", "rollback"],
  ],
  "a prepared statement with an enumeration and a time": [
    "create type en as enum ('a'); create table ent (v en, w en[], at timestamptz)",
    "create type twice as enum ('a', 'a')",
    [parse("s", "insert into ent values ($1, $2, $3) returning v::text, w::text, at")],
    "alter type en add value 'b'; set time zone 3",
    [bind("", "s", ["b", "{a,b}", "2020-01-01"]), execute()],
    ...["begin; set local time zone -2; select at from ent", "commit; select at from ent"],
  ],
  "transaction blocks": [
    ...["commit", "rollback", "savepoint s", "select 1; savepoint s", "release s", "commit and chain"],
    ...["create table b (i int)", "start transaction", "begin", "savepoint s", "insert into b values (1)"],
    ...["savepoint t", "savepoint s", "selec", "select 1", "", "release s", "rollback to none", "rollback to s"],
    ...["release t", "rollback to t", "rollback to s", "insert into b values (2)", "end", "table b"],
    ...["begin", "insert into b values (3)", "select 1 / 0", "show timezone", "commit", "table b"],
    ...["begin isolation level repeatable read, read only", "commit and chain", "show transaction_isolation"],
    ...["insert into b values (4)", "abort", "begin read only; select * from b for update", "rollback"],
    ...["begin read only; create table c ()", "rollback", "begin; select 1; set transaction read only"],
    ...["set transaction read write", "rollback", "begin; select 1; set transaction isolation level serializable"],
    ...["rollback", "set session characteristics as transaction isolation level serializable, read only"],
    ...["show transaction isolation level", "delete from b", "begin read write; delete from b; commit"],
  ],
  settings: [
    ...PARAMETERS.filter(({ name }) => !name.startsWith("server_version")).map(({ name }) => `show ${name}`),
    ...["set application_name = 'é!'", "begin; set application_name = a", "rollback", "reset application_name"],
    ...["set local lock_timeout = 5", "show lock_timeout", "set lock_timeout = '1.5min'", "show lock_timeout"],
    ...["begin; set lock_timeout = 2000; set local lock_timeout = 7; savepoint s; set lock_timeout = 9"],
    ...["rollback to s; show lock_timeout", "commit; show lock_timeout", "set lock_timeout = -1"],
    ...["set lock_timeout = soon", "set lock_timeout = 1, 2", "set server_version = 1", "show app.x"],
    ...["select current_setting('app.x', true)", "select set_config('app.x', 'y', true), current_setting('App.x')"],
    ...["show app.x", "set time zone 'utc'; show timezone", "set datestyle = iso, mdy; show datestyle"],
    ...["set search_path = '$user', public; show search_path", "set names 'utf8'", "reset all; show lock_timeout"],
    ...["set default_transaction_isolation = none", "set default_transaction_read_only = yes", "discard all"],
    ...["begin; discard all", "rollback", "set statement_timeout = 300", "select pg_sleep(60)"],
  ],
  "advisory locks": [
    ...["select pg_advisory_lock(1), pg_try_advisory_lock(1), pg_advisory_lock_shared(0, 1), pg_advisory_lock(null)"],
    ...["select pg_advisory_unlock(1), pg_advisory_unlock(1)", "select pg_advisory_unlock(1)"],
    ...["select pg_advisory_unlock(0, 1)", "select pg_advisory_unlock_all()", "select pg_advisory_unlock_shared(0, 1)"],
    ...["begin; select pg_advisory_lock(2), pg_advisory_xact_lock(3); rollback", "select pg_advisory_unlock(2)"],
  ],
  "prepared statements": [
    [parse("s", "select $1::int + 1 as n, $2 as t", [0, 1_043]), describe("S", "s")],
    [bind("", "s", [Uint8Array.of(0, 0, 1, 0), null], [1, 0]), describe("P", ""), execute()],
    [bind("", "s", ["1", "é"], [1]), execute(), execute()],
    ...[["1"], ["x", "y"], [Uint8Array.of(0, 0, 0, 0, 1), "y"]].map((values) => [bind("", "s", values), execute()]),
    [bind("", "s", ["1", Uint8Array.of(255)])],
    [bind("", "s", ["1", "y"], [0, 0, 0])],
    ...[[parse("s", "select 1")], [parse("", "select 1; select 2")], [parse("", "select $2::int")], [bind("", "")]],
    ...[[describe("S", "none")], [describe("P", "none")], [execute("none")], [close("S", "none"), close("P", "none")]],
    [parse("", ""), describe("S", ""), bind("", ""), describe("P", ""), execute()],
    [parse("", "show timezone"), describe("S", ""), bind("", ""), execute()],
    ...["deallocate s", "deallocate s", [bind("", "")], "create table d (i int)", [parse("d", "select * from d")]],
    ...["create index on d (i); insert into d values (1)", [bind("", "d"), execute()], "deallocate all"],
    ...[[describe("X", "")], [message("E", (output) => output.text(""))], [message("d"), message("H")]],
  ],
  pipelines: [
    "create table e (i int primary key)",
    [run("insert into e values ($1)", ["1"]), run("insert into e values ($1)", ["1"]), run("select 1")],
    [run("insert into e values (2)"), sync(), run("selec"), sync(), run("insert into e values (3)"), execute()],
    [run("begin"), run("insert into e values (4)"), sync(), run("select 1 / (i - 4) from e where i = 4")],
    ...[[run("select 1")], [run("commit"), run("table e")]],
  ],
  portals: [
    [parse("s", SERIES), bind("p", "s"), bind("q", "s"), execute("p", 3), execute("q", 4), execute("p", 3)],
    ...[[execute("p")], "begin", [bind("p", "s"), execute("p", 2)], "savepoint a", [bind("q", "s"), bind("q", "s")]],
    ...[[execute("p", 1)], "rollback to a", [execute("p", 2), execute("p")], [execute("q")], "rollback"],
    "create table f (i int)",
    [parse("", "insert into f select generate_series(1, 3000) returning i"), bind("", ""), execute("", 1)],
    "select count(*) from f",
  ],
  catalogue: [
    "create schema g; create table g.h (i serial primary key, v varchar(5) not null default 'x', w int[])",
    `select concat_ws(',', relkind, attname, attnum, attnotnull, atthasdef, typname, format_type(atttypid, atttypmod),
       pg_get_serial_sequence('g.h', attname), pg_table_is_visible(c.oid), pg_get_userbyid(relowner))
     from pg_attribute join pg_class c on c.oid = attrelid join pg_type t on t.oid = atttypid
     where relname = 'h' and attnum > 0 order by attnum`,
    `select concat_ws(',', table_catalog, column_name, ordinal_position, is_nullable, data_type, udt_name, is_identity,
       character_maximum_length) from information_schema.columns where table_schema = 'g' order by ordinal_position`,
    `select concat_ws(',', relname, relkind, amname) from pg_class left join pg_am a on a.oid = relam
     where relnamespace = (select oid from pg_namespace where nspname = 'g') order by 1`,
    "select table_type || table_name, current_schema() from information_schema.tables where table_schema = 'g'",
    "select concat_ws(',', schemaname, tablename, tableowner) from pg_tables where schemaname ~ '^g$'",
    "select concat(typname, typcategory, typelem, ' ', typarray) from pg_type where oid in (23, 1009, 3802) order by oid",
    `select quote_ident(n), n ~ '^or', n !~ 'r$', n ~ 'rd' from unnest(array['order', 'ord_1', 'A"', '1r', '']) n`,
    "select has_schema_privilege('g', 'usage'), col_description(1, 1), pg_cancel_backend(2147483647)",
    ...["select has_schema_privilege('none', 'usage')", "select pg_get_serial_sequence('h', 'i')"],
  ],
};

test.each(Object.entries(SCRIPTS))("%s", async (_, script) => {
  const clients = servers.map(({ port }) => dial(port));
  await Promise.all(clients.map((client) => client.ask(startup())));
  for (const [i, step] of script.entries()) {
    const messages = typeof step === "string" ? [query(step)] : [...step, sync()];
    const [ours, theirs] = await Promise.all(clients.map((client) => client.ask(...messages)));
    expect.soft(ours, typeof step === "string" ? step : `step ${i}`).toEqual(theirs);
  }
});

test.each([
  ["options", startup({ options: "-c lock_timeout=5 --application-name=a\\ b" }), query("show lock_timeout")],
  ["an invalid setting", startup({ lock_timeout: "soon" })],
  ["no user", startup({ user: "" })],
  ["a newer protocol", startup({ "_pq_.x": "1" }, (3 << 16) + 2)],
  ["another protocol", startup({}, 4 << 16)],
  ["an unknown message", startup(), message("?")],
])("a connection with %s", async (_, ...messages) => {
  const [ours, theirs] = await Promise.all(
    servers.map(async ({ port }) => {
      const [client, replies] = [dial(port), [] as string[]];
      for (const each of messages) replies.push(...(await client.ask(each)));
      return replies.filter((reply) => !/^(K|S server_version)/.test(reply)).sort();
    }),
  );
  expect(ours).toEqual(theirs);
});

// node-sqlite.txt is what this prints with Node 24, in an empty directory.
const { DatabaseSync } = require("node:sqlite");
const { show } = require("./show.cjs");

const db = new DatabaseSync("a.db");
const get = (sql, ...values) => db.prepare(sql).get(...values);
db.exec("CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT UNIQUE); CREATE TABLE u (t REFERENCES t)");
const insert = db.prepare("INSERT INTO t (name) VALUES (?)");
show("run", () => [
  insert.run("a"),
  insert.run("b"),
  insert.sourceSQL,
  insert.expandedSQL,
  db.isOpen,
  db.isTransaction,
]);
show("rows", () => [
  db.prepare("SELECT * FROM t").all(),
  [...db.prepare("SELECT id FROM t").iterate()],
  get("SELECT 1 WHERE 0"),
]);
show("values", () => get("SELECT :a a, $b b, typeof(?) c, ? d", { a: 1n, $b: null }, 1, Uint8Array.of(7)));
show("unbound", () => get("SELECT ? a"));
show("unknown", () => get("SELECT :a", { b: 1 }));
show("undefined", () => insert.run(undefined));
show("many", () => insert.run("c", "d"));
show("unique", () => insert.run("a"));
show("foreign", () => db.exec("INSERT INTO u VALUES (9)"));
show("large", () => get("SELECT 9007199254740993"));
const large = db.prepare("SELECT 9007199254740993");
large.setReadBigInts(true);
large.setReturnArrays(true);
show("settings", () => large.get());
show("columns", () =>
  db
    .prepare("SELECT name x FROM t")
    .columns()
    .map(({ name, table, type }) => [name, table, type]),
);
db.function("twice", (x) => x * 2);
db.aggregate("sum2", { start: 0, step: (sum, x) => sum + x });
show("functions", () => get("SELECT sum2(twice(id)) s FROM t"));
db.exec("BEGIN IMMEDIATE");
show("locked", () => new DatabaseSync("a.db").exec("DELETE FROM t"));
db.close();
show("finalized", () => insert.run("c"));
show("closed", () => db.exec("SELECT 1"));

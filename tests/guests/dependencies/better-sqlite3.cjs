// better-sqlite3.txt is what this prints with the real add-on, in an empty directory.
const Database = require("better-sqlite3");
const { show } = require("./show.cjs");

const db = new Database("a.db");
const get = (sql, ...values) => db.prepare(sql).get(...values);
const settings = (of) => ["journal_mode", "synchronous", "foreign_keys", "page_size"].map((name) => of.pragma(name));
db.exec("CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT UNIQUE, n); CREATE TABLE u (t REFERENCES t); -- end");
const insert = db.prepare("INSERT INTO t (name, n) VALUES (?, ?)");
show("facts", () => [db.name, db.open, db.memory, db.readonly, insert.reader, insert.readonly, settings(db)]);
show("run", () => [insert.run("é\0x", 1), insert.run(["b", 2n]), db.prepare("CREATE TABLE v (x)").run()]);
show("types", () =>
  db
    .prepare("SELECT ?, typeof(?) t, typeof(?) u, ? b, ? e")
    .raw()
    .get(undefined, 1, 1n, Buffer.from("ab"), Buffer.alloc(0)),
);
show("named", () => get("SELECT @a a, :b b, ? c", { a: 1, b: "x" }, 3));
show("all", () => db.prepare("SELECT * FROM t").all());
show("shapes", () => [
  db.prepare("SELECT id FROM t").pluck().safeIntegers().all(),
  db.prepare("SELECT id, 1 o FROM t").expand().get(),
]);
show("columns", () => db.prepare("SELECT name AS x, 1 FROM t").columns());
show("bound", () => db.prepare("SELECT ? a").bind(5).get());
show("unique", () => insert.run("b", 1));
show("foreign", () => db.prepare("INSERT INTO u VALUES (9)").run());
show("syntax", () => db.prepare("SELEC 1"));
show("quotes", () => get('SELECT "text"'));
show("two", () => db.prepare("SELECT 1; SELECT 2"));
show("none", () => db.prepare(" -- nothing"));
show("few", () => insert.run("c"));
show("many", () => insert.run("c", 1, 2));
show("boolean", () => insert.run("c", true));
show("missing", () => get("SELECT @a", {}));
show("no data", () => insert.get("c", 1));
show("returning", () => get("INSERT INTO t (name) VALUES ('r') RETURNING id"));
show(
  "rollback",
  db.transaction(() => [insert.run("c", 1), insert.run("b", 1)]),
);
show("iterate", () => {
  for (const _ of db.prepare("SELECT * FROM t").iterate()) insert.run("d", 1);
});
show("after", () => [db.inTransaction, [...db.prepare("SELECT name FROM t").pluck().iterate()]]);
db.function("twice", (x) => x * 2).function("fails", () => JSON.parse("").x);
db.aggregate("sum2", { start: 0, step: (sum, x) => sum + x, inverse: (sum, x) => sum - x });
show("functions", () => db.prepare("SELECT twice(id), sum2(id) OVER (ROWS 1 PRECEDING) FROM t").raw().all());
show("aggregate", () => get("SELECT sum2(id) s FROM t"));
show("throws", () => get("SELECT fails()"));
show("built in", () =>
  get("SELECT json_extract('{\"a\":[1]}', '$.a[0]') j, datetime(86400, 'unixepoch', 'localtime') d"),
);
show("old statements", () => Array.from({ length: 700 }, (_, i) => db.prepare("SELECT ? a").bind(i))[1].get());
show("absent", () => new Database("b.db", { fileMustExist: true }));
show("read only", () => new Database("a.db", { readonly: true }).exec("DELETE FROM t"));
const other = new Database("a.db", { timeout: 1 });
const count = () => other.prepare("SELECT count(*) FROM t").pluck().get();
db.exec("BEGIN; INSERT INTO t (name) VALUES ('e')");
show("isolated", count);
show("locked", () => other.exec("DELETE FROM t"));
db.exec("COMMIT").pragma("journal_mode = WAL");
show("log", () => [count(), get("SELECT count(*) FROM t"), settings(db)]);
other.exec("BEGIN");
show("snapshot", () => [count(), insert.run("f", 1), count()]);
show("stale", () => other.exec("DELETE FROM t"));
other.close();
db.exec("VACUUM").close();
show("closed", () => insert.run("g", 1));
show("again", () => [settings(new Database("a.db")), new Database("a.db").pragma("integrity_check")]);

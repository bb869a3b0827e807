// sqlite3.txt is what this prints with the real add-on, in an empty directory.
const sqlite3 = require("sqlite3");
const { text } = require("./show.cjs");

const show = (name, call) =>
  new Promise((resolve) =>
    call(function (...results) {
      const counts = this?.changes === undefined ? [] : [this.lastID, this.changes];
      resolve(console.log(`${name}: ${[...results, ...counts].map(text).join(", ")}`));
    }),
  );

async function main() {
  const db = new sqlite3.Database("a.db");
  db.serialize(() => {
    db.run("CREATE TABLE t (id INTEGER PRIMARY KEY, name TEXT UNIQUE)");
    const insert = db.prepare("INSERT INTO t (name) VALUES (?)");
    insert.run("a").run(["b"]).finalize();
  });
  await show("wait", (done) => db.wait(done));
  await show("run", (done) => db.run("INSERT INTO t (name) VALUES ($name)", { $name: "c" }, done));
  await show("all", (done) => db.all("SELECT * FROM t WHERE id > ?", 1, done));
  await show("types", (done) =>
    db.get('SELECT typeof(?) a, typeof(?) b, ? c, ? d, ? e, "s" f', 1, 1.5, true, new Date(5), {}, done),
  );
  await show("no row", (done) => db.get("SELECT 1 WHERE 0", done));
  await show("each", (done) => db.each("SELECT id FROM t", (_, row) => console.log(text(row)), done));
  await show("unique", (done) => db.run("INSERT INTO t (name) VALUES ('a')", done));
  await show("syntax", (done) => db.all("SELEC", done));
  await show("range", (done) => db.get("SELECT ?", 1, 2, done));
  await show("event", (done) => db.once("error", done).exec("DROP TABLE absent"));
  await show("keys", (done) => db.get("PRAGMA foreign_keys", done));
  const ids = db.prepare("SELECT id FROM t WHERE id < 3");
  for (let i = 0; i < 4; i++) await show("cursor", (done) => ids.get(done));
  await show("unfinalized", (done) => db.close(done));
  await show("finalize", (done) => ids.finalize(done));
  const other = new sqlite3.Database("a.db");
  await show("begin", (done) => db.exec("BEGIN IMMEDIATE", done));
  setTimeout(() => db.exec("COMMIT"), 50);
  await show("waits", (done) => other.run("DELETE FROM t WHERE id = 1", done));
  await show("begin", (done) => db.exec("BEGIN IMMEDIATE", done));
  other.configure("busyTimeout", 30);
  await show("gives up", (done) => other.run("DELETE FROM t", done));
  await show("close", (done) => db.close(done));
  await show("closed", (done) => db.run("SELECT 1", done));
  await show("absent", (done) => new sqlite3.Database("b.db", sqlite3.OPEN_READONLY, done));
}

main();

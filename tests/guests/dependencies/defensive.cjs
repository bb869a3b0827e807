// SQLite's defensive mode keeps the journal on.
const db = require("better-sqlite3")("a.db");
console.log(db.pragma("journal_mode = OFF", { simple: true }));
console.log(db.unsafeMode().pragma("journal_mode = OFF", { simple: true }));

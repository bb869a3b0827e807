const { DataSource, EntitySchema } = require("typeorm");

const Account = new EntitySchema({
  name: "accounts",
  columns: { id: { type: "int", primary: true }, balance: { type: "int" } },
});
const Done = new EntitySchema({
  name: "done",
  columns: {
    key: { type: "uuid", primary: true, generated: "uuid" },
    id: { type: "text" },
    at: { type: "timestamptz", createDate: true },
  },
});
const db = new DataSource({
  type: "postgres",
  url: process.env.DATABASE_URL,
  entities: [Account, Done],
  synchronize: true,
});

exports.start = () => db.initialize();
exports.migrate = () =>
  db.initialize().then(() =>
    db.manager.insert(
      Account,
      [1, 2].map((id) => ({ id, balance: 100 })),
    ),
  );
exports.work = (id, from, to) =>
  db.transaction(async (manager) => {
    await manager.decrement(Account, { id: from }, "balance", 1);
    await manager.increment(Account, { id: to }, "balance", 1);
    await manager.save(Done, { id });
  });

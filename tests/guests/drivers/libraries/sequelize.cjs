const { DataTypes, Sequelize } = require("sequelize");

const db = new Sequelize(process.env.DATABASE_URL, { logging: false });
const Account = db.define("account", { balance: DataTypes.INTEGER });
const Done = db.define(
  "done",
  { id: { type: DataTypes.TEXT, primaryKey: true }, state: DataTypes.ENUM("new") },
  { tableName: "done" },
);

exports.migrate = () => db.sync().then(() => Account.bulkCreate([{ balance: 100 }, { balance: 100 }]));
exports.work = (id, from, to) =>
  db.transaction(async (transaction) => {
    await Account.decrement("balance", { where: { id: from }, transaction });
    await Account.increment("balance", { where: { id: to }, transaction });
    await Done.create({ id, state: "new" }, { transaction });
  });

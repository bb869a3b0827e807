// A set in one row. With BUG, the transaction reads the row without a lock.
const pool = require("mysql2/promise").createPool("mysql://root@db/shop");

async function prepare() {
  await pool.query("CREATE TABLE IF NOT EXISTS carts (id INT PRIMARY KEY, items TEXT)");
  await pool.query("INSERT IGNORE INTO carts VALUES (1, '[]')");
}
const itemsOf = ([[{ items }]]) => JSON.parse(items);

exports.start = prepare;
exports.read = async () => itemsOf(await pool.query("SELECT items FROM carts"));
exports.add = async (item) => {
  const connection = await pool.getConnection();
  try {
    await connection.beginTransaction();
    const items = itemsOf(await connection.query(`SELECT items FROM carts ${process.env.BUG ? "" : "FOR UPDATE"}`));
    await connection.query("UPDATE carts SET items = ?", [JSON.stringify([...new Set([...items, item])])]);
    await connection.commit();
    connection.release();
  } catch (error) {
    connection.destroy();
    throw error;
  }
};

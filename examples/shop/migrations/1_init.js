exports.up = (knex) =>
  knex.raw(`CREATE TABLE orders (product_id int, quantity int);
  CREATE TABLE products AS SELECT 1 AS id, 1000 AS stock`);
exports.down = (knex) => knex.raw("DROP TABLE orders, products");

exports.up = (knex) =>
  knex.raw(`CREATE TABLE orders (product_id int, quantity int);
  CREATE TABLE products (id int PRIMARY KEY, stock int);
  INSERT INTO products VALUES (1, 1000)`);
exports.down = (knex) => knex.raw("DROP TABLE orders, products");

CREATE TABLE users (
  id serial PRIMARY KEY, email text NOT NULL, token text NOT NULL, guard text UNIQUE,
  balance int NOT NULL DEFAULT 0, created_at timestamptz NOT NULL DEFAULT now()
);
CREATE TABLE products (id int PRIMARY KEY, stock int NOT NULL, is_starred boolean NOT NULL DEFAULT false);
CREATE TABLE orders (id serial PRIMARY KEY, user_id int REFERENCES users, product_id int REFERENCES products);
CREATE TABLE tags (name text PRIMARY KEY);
CREATE TABLE reviews (id serial PRIMARY KEY, text text);
CREATE TABLE coupons (id serial PRIMARY KEY, code text);
INSERT INTO products VALUES (1, 1000);

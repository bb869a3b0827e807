CREATE TABLE stock (id int PRIMARY KEY, remaining int NOT NULL);
CREATE TABLE orders (
  id int AUTO_INCREMENT PRIMARY KEY,
  item int NOT NULL,
  buyer varchar(100) NOT NULL,
  created_at timestamp(3) NOT NULL DEFAULT CURRENT_TIMESTAMP(3),
  FOREIGN KEY (item) REFERENCES stock (id)
);
INSERT INTO stock VALUES (1, 1000);

CREATE TABLE kinds (
  id bigint PRIMARY KEY, price decimal(6, 2), ratio float, bytes varbinary(4), flags bit(3), data json, note text,
  at timestamp(3) NULL, twice bigint AS (2 * id) STORED
);
INSERT INTO kinds (id, price, ratio, bytes, flags, data, note, at)
VALUES (1, 2.50, 16777215, x'00ff', b'101', '{"a": [1]}', 'it''s \\ ü😀', '2020-01-02 03:04:05.678');
DELIMITER $$
CREATE TRIGGER counted AFTER INSERT ON orders FOR EACH ROW
BEGIN
  UPDATE kinds SET price = price + 1;
END$$
DELIMITER ;

import { expect, test } from "vitest";
import { databaseFor, queriesOf } from "./query.ts";

test("a script is cut at the delimiters that it sets", () => {
  const trigger = "CREATE TRIGGER a BEFORE INSERT ON t FOR EACH ROW BEGIN SET @a = '$$'; END";
  const script = `DO 1;--> statement-breakpoint\nDO 2;\nDELIMITER $$\r\n${trigger}$$\nDO 3 $$\ndelimiter ;\n-- the end\n`;
  expect(queriesOf(script).map((query) => query.trim())).toEqual(["DO 1;\nDO 2;", trigger, "DO 3"]);
});

test("scripts run in the database of the flags or the variables, unless they create it", () => {
  const env = { DATABASE_URL: "mysql://a:b@db:3306/shop?ssl=true", DB_NAME: "other" };
  expect(databaseFor(["--database=given"], env, [])).toBe("given");
  expect(databaseFor([], env, ["CREATE DATABASE IF NOT EXISTS shop"])).toBe("shop");
  expect(databaseFor([], env, ["create database `shop`;"])).toBeUndefined();
  expect(databaseFor([], { MYSQL_DATABASE: "named" }, [])).toBe("named");
});

import { expect, inject, test } from "vitest";
import { measureSql } from "./sql.ts";
import { measureSize } from "./sql-size.ts";

test("the SQL benchmark runs on both servers, and the balances agree after a kill", async () => {
  const rows = new Map<string, string>();
  await measureSql(
    inject("compiledMain"),
    { accounts: 6_000, transactions: 40, rounds: 1, stallMs: 50 },
    (name, value) => rows.set(name, value),
  );
  expect(rows.get("transactions that the balances account for")).toBe("160");
  expect(rows.get("memory that a scan adds, slow reader")).toMatch(/^\d+ MB$/);
});

test("the benchmark of sizes finds all rows after a kill, with more data than a node leaves unsaved", async () => {
  const rows = new Map<string, string>();
  await measureSize(inject("compiledMain"), 12, (name, value) => rows.set(name, value));
  expect(rows.get("12 MB: longest pause")).toMatch(/^\d+ ms$/);
});

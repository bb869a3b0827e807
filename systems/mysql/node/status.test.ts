import { expect, test } from "vitest";
import { productOf } from "./session.ts";
import { readIsReadOnly } from "./status.ts";

test("read-only mode is recognized as a number, and as the words of MariaDB 12", async () => {
  const texts = ["0", "OFF", "1", "ON", "NO_LOCK", "NO_LOCK_NO_ADMIN"];
  const found = await Promise.all(texts.map((text) => readIsReadOnly({ value: async () => text })));
  expect(found).toEqual([false, false, true, true, true, true]);
});

test("a server is recognized by its version, and an old one is refused", () => {
  expect(productOf("a", "10.11.2-MariaDB-1-log")).toEqual({ product: "MariaDB", version: 101_102 });
  expect(productOf("a", "8.0.26-0ubuntu0.20.04.2")).toEqual({ product: "MySQL", version: 80_026 });
  expect(() => productOf("a", "10.6.18-MariaDB")).toThrow("needs MariaDB 10.11.0 or later, and it is 10.6.18");
  for (const text of ["5.7.44-log", "8.0.25", "other"])
    expect(() => productOf("a", text)).toThrow("needs MySQL 8.0.26");
});

import { expect, test } from "vitest";
import { makeLineTable, withOwnLines } from "./lines.ts";

/** Line 0 of the bundle is nobody's, 1 to 3 come from a, 4 and 5 from b. */
const table = makeLineTable(
  6,
  (line) => (line === 0 ? null : line < 4 ? { file: "a", line: line + 9 } : { file: "b", line: line - 4 }),
  (file) => `/app/${file}.js`,
);

test("a place in the bundle becomes one in the program's own file", () => {
  expect(table.files).toEqual(["/app/a.js", "/app/b.js"]);
  const stack = "Error: x\n    at f (/app/main.js:3:7)\n    at /app/main.js:6:1\n    at node:net:4:2";
  expect(withOwnLines(stack, "/app/main.js", table)).toBe(
    "Error: x\n    at f (/app/a.js:12)\n    at /app/b.js:2\n    at node:net:4:2",
  );
});

test("what no file has stays as it is", () => {
  expect(withOwnLines("/app/main.js:1:1 and /app/other.js:3", "/app/main.js", table)).toBe(
    "/app/main.js:1:1 and /app/other.js:3",
  );
});

test("a place is translated only once", () => {
  expect(withOwnLines("at /app/main.js:3", "/app/main.js", table)).toBe("at /app/main.js:3");
});

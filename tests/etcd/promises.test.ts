import * as fs from "node:fs";
import { expect, test } from "vitest";

const read = (file: string): string => fs.readFileSync(new URL(`../../${file}`, import.meta.url), "utf8");

test("each promise in the table of docs/systems/etcd.md names a test that exists", () => {
  const [, section = ""] = read("docs/systems/etcd.md").split(/^## /m);
  const [_head, ...rows] = section.split("\n").filter((line) => line.startsWith("| "));
  expect(rows.length).toBeGreaterThanOrEqual(18);
  const unshown = rows.filter((row) => {
    const [, file, name] = /\| `(\S+\.test\.ts)`: (".+") \|$/.exec(row) ?? [];
    return file === undefined || !read(file).includes(`test(${name},`);
  });
  expect(unshown).toEqual([]);
});

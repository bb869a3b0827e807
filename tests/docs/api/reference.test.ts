import { beforeAll, expect, test } from "vitest";
import { pageNames, readPage } from "../pages.ts";
import { parseComment } from "./comment.ts";
import { referencePages } from "./reference.ts";

let pages: Map<string, string>;

beforeAll(() => {
  pages = referencePages();
}, 120_000);

test("docs/api has exactly the pages that npm run layers writes", () => {
  expect(pageNames().filter((name) => name.startsWith("docs/api/"))).toEqual([...pages.keys()].sort());
  for (const [name, text] of pages) expect(readPage(name), `${name} is outdated: run npm run layers`).toBe(text);
});

test("every listed TypeScript export and member has a doc comment", () => {
  const bare = /^ *- `(?!constructor).*`$|^## .*(?=\n\n(```ts|- ))/gm;
  expect([...pages].flatMap(([name, text]) => (text.match(bare) ?? []).map((line) => `${name}: ${line}`))).toEqual([]);
});

test.each([
  ["host", "- `below(bound: number): number`\\\n  Returns a random integer from 0 to `bound` - 1.\n"],
  ["scenarios", "- `interruptsWork?: boolean`"],
  ["workloads", '- `guarantee?: "at-least-once" | '],
  ["raft", "\n\n**Throws** `RangeError`: If an option is invalid"],
  ["raft", "\n\n  **Throws** `ReplicaError`: With the code"],
  ["workloads", '**Example**\n\n```ts\nimport { uniqueIds } from "seedbed/workloads";\n\nexport const'],
  ["go", "\tRelease(ctx context.Context, grant G) error\n"],
])("the page %s has %j", (name, text) => {
  expect(pages.get(`docs/api/${name}.md`)).toContain(text);
});

test.each(["Adds.\n@example\nadd(1, 2);", "Adds. @throws {RangeError} If it overflows.", "Adds.\n@throws RangeError"])(
  "the malformed tag in %j is refused",
  (text) => {
    expect(() => parseComment(text)).toThrow("above a fenced ts block");
  },
);

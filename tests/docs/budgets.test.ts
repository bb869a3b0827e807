/** Limits on what a user has to read. A page that grows beyond one needs a removal elsewhere, not a higher limit. */
import { expect, test } from "vitest";
import { pageNames, readPage } from "./pages.ts";

/** The API reference is for looking things up, and grows with the declarations that it is generated from. */
const pagesIn = (prefix: string): string[] =>
  pageNames().filter((name) => name.startsWith(prefix) && !name.startsWith("docs/api/"));

/** As `wc -w` counts them, so code, output and the bars of tables count too. */
const wordsIn = (page: string): number => readPage(page).match(/\S+/g)?.length ?? 0;

test.each([
  ["README.md", 1_150],
  ["docs/guide/", 11_000],
  ["docs/reference/benchmarks.md", 2_500],
])("%s has at most %i words", (prefix, wordsMax) => {
  const words = pagesIn(prefix).reduce((sum, page) => sum + wordsIn(page), 0);
  expect(words).toBeGreaterThan(0);
  expect(words).toBeLessThanOrEqual(wordsMax);
});

test("the guide has at most twelve pages", () => {
  expect(pagesIn("docs/guide/").length).toBeLessThanOrEqual(12);
});

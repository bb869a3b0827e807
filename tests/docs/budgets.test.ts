/** Limits on what a user has to read. Meet one by removing or moving a topic, never by compressing sentences. */
import { expect, test } from "vitest";
import { pageNames, readPage, SKILL } from "./pages.ts";

/** The API reference is for looking things up, and grows with the declarations that it is generated from. */
const pagesIn = (prefix: string): string[] =>
  pageNames().filter((name) => name.startsWith(prefix) && !name.startsWith("docs/api/"));

/** As `wc -w` counts them, so code, output and the bars of tables count too. */
const wordsIn = (text: string): number => text.match(/\S+/g)?.length ?? 0;

const GENERATED_BLOCK = /<!-- generated .*?<!-- end -->/gs;

test.each([
  ["README.md", 1_150],
  [SKILL, 1_500],
  ["docs/guide/", 11_000],
  ["docs/reference/benchmarks.md", 2_500],
])("%s has at most %i words", (prefix, wordsMax) => {
  const words = pagesIn(prefix).reduce((sum, page) => sum + wordsIn(readPage(page)), 0);
  expect(words).toBeGreaterThan(0);
  expect(words).toBeLessThanOrEqual(wordsMax);
});

test("each page of the manual has at most 3,000 words that are not generated", () => {
  const pages = pagesIn("docs/");
  expect(pages).toContain("docs/simulation/workloads.md");
  expect(pages.filter((page) => wordsIn(readPage(page).replace(GENERATED_BLOCK, "")) > 3_000)).toEqual([]);
});

test("the guide has at most twelve pages", () => {
  expect(pagesIn("docs/guide/").length).toBeLessThanOrEqual(12);
});

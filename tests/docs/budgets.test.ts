/**
 * Limits the length of the manual. A change that exceeds a budget removes or moves a topic first, as CONTRIBUTING.md
 * describes. The last budget covers all Markdown, so that text cannot hide in a README.
 */
import { globSync } from "tinyglobby";
import { expect, test } from "vitest";
import { readPage, repository } from "./pages.ts";

const WRITING_TESTS = "{checkers,composing,go,host,maelstrom,models,pluscal,scenarios,simulation,tla,workload*}";
const GUESTS = "{children,crash-check,guests*,machines,upgrades}";

/** The parts of the manual, each with its maximum number of words and the patterns of its pages. */
const PARTS: [string, number, string[]][] = [
  ["Start and guide", 13_000, ["docs/README.md", "docs/{start,guide}/*.md"]],
  ["Write tests", 13_000, [`docs/simulation/${WRITING_TESTS}.md`]],
  ["Faults and the simulator", 7_000, ["docs/simulation/*.md", `!docs/simulation/${WRITING_TESTS}.md`]],
  ["Campaigns", 6_300, ["docs/campaigns/*.md"]],
  ["Unmodified programs and servers", 13_000, ["docs/servers/*.md", `docs/services/${GUESTS}.md`]],
  ["Services and live runs", 8_000, ["docs/services/*.md", `!docs/services/${GUESTS}.md`]],
  ["Core libraries", 14_800, ["docs/libraries/*.md"]],
  ["Other systems", 3_000, ["docs/systems/*.md"]],
  ["Reference", 10_000, ["docs/reference/*.md"]],
];

const TOTALS: [string, number, string[]][] = [
  ["docs/", 82_000, ["docs/**/*.md"]],
  ["All Markdown", 150_000, ["**/*.md"]],
];

/** Leaves out the API reference, which is generated, and what builds and installations leave behind. */
function pagesOf(patterns: string[]): string[] {
  return globSync(patterns, { cwd: repository, ignore: ["docs/api/**", "dist/**", "**/node_modules/**"] }).sort();
}

/** Counts as `wc -w` does, but without the tables that `npm run layers` generates. */
function wordsOf(markdown: string): number {
  return markdown.replace(/<!-- generated .*?<!-- end -->/gs, "").match(/\S+/g)?.length ?? 0;
}

test.each([...PARTS, ...TOTALS])("%s has at most %i hand-written words", (_name, budget, patterns) => {
  const words = pagesOf(patterns).reduce((sum, page) => sum + wordsOf(readPage(page)), 0);
  expect(words).toBeGreaterThan(0);
  expect(words).toBeLessThanOrEqual(budget);
});

test("every page of docs/ counts towards exactly one part", () => {
  expect(PARTS.flatMap(([, , patterns]) => pagesOf(patterns)).sort()).toEqual(pagesOf(["docs/**/*.md"]));
});

test("code and text count as words, and generated tables do not", () => {
  const generated = "<!-- generated flags -->\n| a | b |\n<!-- end -->";
  expect(wordsOf(`# A title\n\n${generated}\n\n\`\`\`js\nf(x);\n\`\`\`\n${generated}\nEnd.\n`)).toBe(7);
});

import * as path from "node:path";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { selectScenarios } from "../../campaign/catalog.ts";
import { CORE_SYSTEMS } from "../../cli/report/core-systems.ts";
import { CONTINUING_PAGES, guidePages, isShownAs } from "./guide.ts";
import { blocksOf, pageNames, readPage, SKILL } from "./pages.ts";

test("the index lists every page of the guide, and each ends with a link to the next", () => {
  const pages = guidePages();
  expect(pages.toSorted()).toEqual(pageNames().filter((name) => name.startsWith("docs/guide/")));
  const nextOf = (page: string) => /\nNext: \[.*\]\((.*)\)\.\n$/.exec(readPage(page))?.[1];
  expect(pages.slice(0, -1).map(nextOf)).toEqual(pages.slice(1).map((page) => path.basename(page)));
});

test("every page with commands for the guide's project is tested", () => {
  const pages = pageNames().filter((name) => readPage(name).includes("```sh guide\n"));
  expect(pages.toSorted()).toEqual(["README.md", ...guidePages(), ...CONTINUING_PAGES, SKILL].sort());
});

test("the README's failure has commands and output that the guide's test verifies", () => {
  const linesOf = (blocks: readonly { text: string }[]) => blocks.flatMap(({ text }) => text.trimEnd().split("\n"));
  const verified = linesOf(guidePages().flatMap((page) => blocksOf(readPage(page))));
  const blocks = blocksOf(readPage("README.md"));
  const at = blocks.findIndex(({ info }) => info === "sh guide");
  const shown = linesOf(blocks.slice(at, at + 2));
  expect(shown.length).toBeGreaterThan(4);
  expect(shown.filter((line) => !verified.some((each) => isShownAs(`${each}\n`, line)))).toEqual([]);
});

test("the skill has the front matter that the specification of Agent Skills requires", () => {
  expect(parse(/^---\n(.*?)\n---\n/s.exec(readPage(SKILL))[1])).toEqual({
    name: path.basename(path.dirname(SKILL)),
    description: expect.stringMatching(/^.{1,1024}$/),
    license: JSON.parse(readPage("package.json")).license,
  });
});

test("the README's first test is that of the guide", () => {
  const example = blocksOf(readPage("README.md")).find(({ info }) => info === "ts example.ts");
  expect(readPage("docs/guide/your-own-system.md")).toContain(example.text);
});

test("the README's commands reach every scenario of npm start", async () => {
  const cells = [...readPage("README.md").matchAll(/\| `([^`]+)` \|$/gm)];
  const selected = await selectScenarios({
    arguments: cells.flatMap(([, cell]) => cell.replaceAll("'", "").split(" ")),
  });
  const names = selected.map(({ scenario }) => scenario.name);
  expect(CORE_SYSTEMS.flatMap(({ scenarios }) => scenarios).filter((name) => !names.includes(name))).toEqual([]);
});

test("an excerpt of an output must mark its gaps, and may differ only in real times and digests", () => {
  const output = "tested kv: 4 runs\nfaults: 2 kill\nheld: 4 runs in 5.4 s (seeds 1..4)\n";
  expect(isShownAs(output, "tested kv: …\n…\nheld: 4 runs in 0.9 s (seeds 1..4)\n")).toBe(true);
  expect(isShownAs(output, "tested kv: 4 runs\nheld: …\n")).toBe(false);
  expect(isShownAs(output, "tested kv: 5 runs\n…\n")).toBe(false);
  expect(isShownAs(output, "tested kv: 4 runs\n")).toBe(false);
});

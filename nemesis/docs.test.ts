import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { KNOWN_KINDS, KINDS } from "./kinds/registry.ts";
import { parsePlan } from "./parse-plan.ts";
import { fieldsOf, ownFieldsOf } from "./plan-schema.ts";

function page(name: string): string {
  return readFileSync(new URL(`../docs/simulation/${name}`, import.meta.url), "utf8");
}

test("every plan in docs/simulation/plan.md can be parsed", () => {
  const blocks = [...page("plan.md").matchAll(/```json\n([\s\S]*?)```/g)].map((match) => match[1]!);
  expect(blocks.length).toBeGreaterThan(2);
  for (const block of blocks) {
    parsePlan(JSON.parse(block), { hosts: ["n1", "n2"], groups: [], targets: ["leader"], kinds: KNOWN_KINDS });
  }
});

test("docs/simulation/faults.md has a section for every kind, in order, that names each of its own fields", () => {
  const sections = page("faults.md").split(/^### /m).slice(1);
  expect(sections.map((section) => section.split("\n")[0])).toEqual([...KNOWN_KINDS]);
  const shared = [
    "kind",
    "atUs",
    "when",
    "forUs",
    "struck",
    "isDummy",
    "hosts",
    "groups",
    "links",
    "direction",
    "pathPrefix",
  ];
  for (const section of sections) {
    const kind = section.split("\n")[0];
    for (const field of fieldsOf(kind).filter((name) => !shared.includes(name))) {
      expect(section, `${kind} without ${field}`).toContain(`\`${field}\``);
    }
  }
});

test("docs/simulation/faults.md says of every kind what its record says: what it does, and when it is effective", () => {
  const inOneLine = (text: string): string => text.replace(/\s+/g, " ");
  const chapters = page("faults.md").split(/^## /m);
  for (const kind of KNOWN_KINDS) {
    const chapter = chapters.find((text) => text.includes(`\n### ${kind}\n`))!;
    const [introduction, ...sections] = chapter.split(/^### /m).map(inOneLine);
    const section = sections.find((text) => text.startsWith(`${kind} `));
    const { does, effective } = KINDS[kind];
    expect(section).toContain(does);
    // A family may say it once for all of its kinds.
    expect(section?.includes("Effective:") === true ? section : introduction).toContain(`Effective: ${effective}.`);
  }
});

test("docs/simulation/plan.md lists the kinds and their fields, as errors in plans promise", () => {
  for (const kind of KNOWN_KINDS)
    expect(page("plan.md")).toContain(`| [${kind}](faults.md#${kind}) | \`${ownFieldsOf(kind).join("`, `")}\` |`);
});

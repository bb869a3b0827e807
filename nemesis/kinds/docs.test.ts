import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { PLAN_KINDS } from "./registry.ts";
import { parsePlan } from "../parse-plan.ts";

const PAGE = readFileSync(new URL("../../docs/simulation/plan.md", import.meta.url), "utf8");

test("every plan in docs/simulation/plan.md can be parsed", () => {
  const blocks = [...PAGE.matchAll(/```json.*\n([\s\S]*?)```/g)].map((match) => match[1]!);
  expect(blocks.length).toBeGreaterThan(1);
  for (const block of blocks) {
    parsePlan(JSON.parse(block), { hosts: ["n1", "n2"], groups: [], targets: ["leader"], kinds: PLAN_KINDS });
  }
});

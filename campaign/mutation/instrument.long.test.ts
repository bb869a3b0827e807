import * as vm from "node:vm";
import { expect, test } from "vitest";
import { instrument, listMutants } from "./instrument.ts";
import { diffOf, drawSample, type Mutant } from "./mutant.ts";
import { SWITCH_NAME } from "./switch.ts";

const TEXT = `#!/usr/bin/env node
// A comment before the directive.
"use strict";
const LIMIT = 2 + 1;
function classify(n, box) {
  const tag = "é😀" + (n > 0 && n < LIMIT && n !== 2 ? "small" : "other");
  switch (n) {
    case 1:
      return [tag, box?.inner.length];
    default:
      // Stryker disable next-line all
      return { tag, isStrict: this === undefined };
  }
}
function unused() {
  return false;
}
JSON.stringify([0, 1, 2, 3].map((n) => classify(n, null)));
`;
const SOURCES = new Map([["a.js", TEXT]]);

function evaluate(text: string, active: number | null = null) {
  const state = { active, hits: new Float64Array(100), loaded: [0] };
  try {
    return { value: vm.runInNewContext(text, { [SWITCH_NAME]: state }), ...state };
  } catch (error) {
    return { value: (error as Error).name, ...state };
  }
}

function patched(mutant: Mutant): string {
  const lines = TEXT.split("\n");
  const added = diffOf(mutant, TEXT)
    .split("\n")
    .slice(3)
    .filter((line) => line.startsWith("+"));
  const { start, end } = mutant.location;
  lines.splice(start.line - 1, end.line - start.line + 1, ...added.map((line) => line.slice(1)));
  return lines.join("\n");
}

test("in any sample, a mutant that is switched on acts as its diff says, and the others change nothing", async () => {
  const all = await listMutants(SOURCES);
  expect(all.length).toBeGreaterThan(25);
  expect(all.filter(({ location }) => location.start.line === 12)).toEqual([]);
  for (const chosen of [all, [], ...["a", "b", "c"].map((seed) => drawSample(all, 5, seed))]) {
    const text = (await instrument(SOURCES, chosen)).get("a.js")!;
    const plain = evaluate(text);
    expect([plain.value, plain.loaded]).toEqual([evaluate(TEXT).value, [1]]);
    for (const [number, mutant] of chosen.entries()) {
      const { value, hits } = evaluate(text, number);
      expect(value, diffOf(mutant, TEXT)).toBe(evaluate(patched(mutant)).value);
      const isReached = ![15, 16].includes(mutant.location.start.line);
      expect([plain.hits[number]! > 0, hits[number]! > 0]).toEqual([isReached, isReached]);
    }
  }
});

test("a file that cannot be parsed is named, with the place", async () => {
  await expect(listMutants(new Map([["src/b.ts", "let a: number = ;"]]))).rejects.toThrow(
    /^src\/b\.ts cannot be mutated: Unexpected token \(1:16\)/,
  );
});

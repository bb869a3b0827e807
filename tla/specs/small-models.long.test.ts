/** The specifications of the repository hold at tiny bounds with the counts on record, and no mutant of theirs does. */
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { expectations, mutants, testMutants, testTinyBounds } from "./specs.fixture.ts";

describe("specifications at tiny bounds", () => {
  testTinyBounds({ isLong: false });
});

describe("mutants of specifications", () => {
  testMutants(mutants.filter(({ isLong }) => isLong !== true));

  it("are at least three for each specification that is checked", () => {
    const names = new Set(expectations.filter(({ verdict }) => verdict === "held").map(({ spec }) => spec));
    const few = [...names].filter((name) => mutants.filter(({ spec }) => spec === name).length < 3);
    expect(few).toEqual([]);
  });
});

it("every core module of the specifications is short enough to be read", () => {
  const folder = new URL("./", import.meta.url);
  const long = readdirSync(folder, { recursive: true })
    .filter((name): name is string => typeof name === "string" && name.endsWith(".tla"))
    .map((name) => [name, readFileSync(new URL(name, folder), "utf8").trimEnd().split("\n").length] as const)
    .filter(([, lines]) => lines > 250);
  expect(long).toEqual([]);
});

/** The slowest published models, and the repository's specifications at their larger bounds. */
import { describe, expect, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { sweep } from "../tests/sweep.ts";
import { agree, publishedModels, publishedSource } from "./examples.fixture.ts";
import { checkSpecification } from "./index.ts";
import { checkEntry, expectations } from "./specs/specs.fixture.ts";

describe.runIf(hasPublicData("tla-examples"))("published models", () => {
  it.each(publishedModels("slow"))("$cfg gives the published counts and verdict", (entry) => {
    agree(checkSpecification(publishedSource(entry)), entry);
  });
});

const larger = expectations.filter(({ size }) => sweep(["small"], ["small", "large"]).includes(size));
describe("specifications of the repository at larger bounds", () => {
  it.each(larger)("$spec with $config has the counts on record", (entry) => {
    const { verdict, distinct, total, depth, notChecked } = checkEntry(entry);
    expect({ ...entry, verdict, distinct, total, depth }).toEqual(entry);
    expect(notChecked).toEqual([]);
  });
});

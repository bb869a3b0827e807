/**
 * Conformance with TLC: the published state counts and verdicts of tlaplus/Examples, from the public test data.
 *
 * This file has the models that take under a second each.
 */
import { describe, expect, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { agree, publishedModels, publishedSource } from "./examples.fixture.ts";
import { checkSpecification } from "./index.ts";

describe.runIf(hasPublicData("tla-examples"))("published models", () => {
  it("are all in the data", () => {
    expect(publishedModels("all").length).toBeGreaterThanOrEqual(92);
  });

  it.each(publishedModels("quick"))("$cfg gives the published counts and verdict", (entry) => {
    agree(checkSpecification(publishedSource(entry)), entry);
  });
});

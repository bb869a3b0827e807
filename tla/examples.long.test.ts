/** Conformance with TLC, as examples.test.ts: the published models that take up to two seconds each. */
import { describe, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { agree, publishedModels, publishedSource } from "./examples.fixture.ts";
import { checkSpecification } from "./index.ts";

describe.runIf(hasPublicData("tla-examples"))("published models that take longer", () => {
  it.each(publishedModels("medium"))("$cfg gives the published counts and verdict", (entry) => {
    agree(checkSpecification(publishedSource(entry)), entry);
  });
});

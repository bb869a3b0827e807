/** Conformance with TLC, as examples.test.ts: the published models that take up to two seconds each. */
import { describe, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { agree, publishedModels, publishedSource } from "./examples.fixture.ts";
import { checkSpecification } from "./index.ts";
import { sweep } from "../tests/sweep.ts";

const LARGEST = /SlidingPuzzles|bcastByz\.|TokenRing|Disruptor_MPMC/;

describe.runIf(hasPublicData)("published models that take longer", () => {
  it.each(publishedModels("medium").filter(({ cfg }) => sweep(!LARGEST.test(cfg), true)))(
    "$cfg gives the published counts and verdict",
    (entry) => {
      agree(checkSpecification(publishedSource(entry)), entry);
    },
  );
});

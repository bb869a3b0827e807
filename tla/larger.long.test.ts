/** `npm run test:tla`: all published models, and the repository's specifications at their larger bounds. */
import { afterAll, describe, expect, it } from "vitest";
import { hasPublicData } from "../tests/public-data.ts";
import { agree, publishedModels, publishedSource } from "./examples.fixture.ts";
import { checkSpecification } from "./index.ts";
import { checkEntry, expectations } from "./specs/specs.fixture.ts";

describe.runIf(hasPublicData("tla-examples", "tla-examples.json"))("published models", () => {
  let microseconds = 0;

  it.each(publishedModels("all"))("$cfg gives the published counts and verdict", { timeout: 600_000 }, (entry) => {
    const before = process.cpuUsage();
    const result = checkSpecification(publishedSource(entry));
    const { user, system } = process.cpuUsage(before);
    if (entry.result === "success") microseconds += user + system;
    agree(result, entry);
  });

  afterAll(() => {
    const seconds = microseconds / 1_000_000;
    process.stdout.write(`published models: ${seconds.toFixed(0)} s of processor time\n`);
  });
});

const larger = expectations.filter(({ size }) => size !== "tiny");
describe("specifications of the repository at larger bounds", () => {
  it.each(larger)("$spec with $config has the counts on record", { timeout: 1_800_000 }, (entry) => {
    const { verdict, distinct, total, depth, notChecked } = checkEntry(entry);
    expect({ ...entry, verdict, distinct, total, depth }).toEqual(entry);
    expect(notChecked).toEqual([]);
  });
});

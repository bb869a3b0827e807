/** The translator against the official translations in the public test data. */
import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { hasPublicData, publicData } from "../../tests/public-data.ts";
import { createModel } from "../eval/model.ts";
import { agree, publishedModels, publishedSource } from "../examples.fixture.ts";
import { checkSpecification } from "../index.ts";
import { statusOf, translated } from "./pluscal.fixture.ts";

const TRANSLATION = /(?<=BEGIN TRANSLATION.*\r?\n)[\s\S]*\n(?=.*END TRANSLATION)/;

describe.runIf(hasPublicData("tla-examples"))("the algorithms of tlaplus/Examples", () => {
  it("match their official translations, and those that are written for them", () => {
    const texts = readdirSync(publicData("tla-examples"), { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".tla"))
      .map((file) => readFileSync(publicData("tla-examples", file), "utf8"))
      .filter((text) => /--(fair +)?algorithm/.test(text));
    expect(texts.length).toBeGreaterThanOrEqual(14);
    for (const text of texts) {
      const bare = text.replace(TRANSLATION, "");
      expect([text, bare, translated(bare)].map(statusOf)).toEqual(["current", "missing", "current"]);
    }
  });

  it("give the published counts without their translations", () => {
    let count = 0;
    for (const entry of publishedModels("quick")) {
      const source = publishedSource(entry);
      const load = (name: string): string | undefined => source.load(name)?.replace(TRANSLATION, "");
      let hasAlgorithm = false;
      createModel({ ...source, load, onAlgorithm: () => (hasAlgorithm = true) });
      if (!hasAlgorithm) continue;
      agree(checkSpecification({ ...source, load }), entry);
      count++;
    }
    expect(count).toBeGreaterThanOrEqual(5);
  });
});

import { expect, test } from "vitest";
import { demandUnedited, prepare } from "./prepare.ts";

const CHOICE = {
  scenarios: ["lsm-lying-disk"],
  all: false,
  grep: null,
  set: {},
  files: ["campaign/mutation/switch.ts"],
  sample: 1,
  sampleSeed: "s",
  only: [],
  base: "b",
  seeds: 2,
};

test("the corpus runs before the seeds unless it is left out", async () => {
  const runsOf = async (corpus: boolean) => {
    const { runs } = await prepare({ ...CHOICE, corpus }, null, () => {});
    return [...runs].map(({ origin, input }) => (origin === "corpus" ? "corpus" : input.seed));
  };
  expect([...new Set(await runsOf(true))]).toEqual(["corpus", "b/0", "b/1"]);
  expect(await runsOf(false)).toEqual(["b/0", "b/1"]);
});

test("a scenario file that differs from its hash stops the test", () => {
  const prepared = {
    scenarios: [{ ref: { file: import.meta.filename.replace("prepare.long.test", "switch") } }],
    sources: {},
  };
  expect(() => demandUnedited({ ...prepared, texts: new Map() })).toThrow("switch.ts changed during the mutation test");
  expect(() => demandUnedited({ ...prepared, texts: new Map([[CHOICE.files[0], ""]]) })).not.toThrow();
});

import { expect, test } from "vitest";
import { fittedSettings } from "./draws.ts";
import { costOf } from "./sizes.ts";

const profile = { startUs: 0, operationUs: 0, isBusyAlone: false, chaosUs: { min: 8e6, max: 8e6 }, hosts: {} };
const size = { kind: "choice", of: [10, 30, 100, 100], isSize: true, about: "size" };
const sized = { name: "sized", settings: { size }, faults: { kinds: [], learnsTiming: true, profile } };
const sizesDrawn = (length, settings, hasPlan = false) =>
  Array.from({ length }, (_, i) => fittedSettings(sized, { seed: `${i}`, settings }, hasPlan).size);

test("without classes, each entry of a size gets the same share of the predicted events", () => {
  const sizes = sizesDrawn(1000, {});
  const eventsOf = (some) => some.reduce((sum, each) => sum + costOf(profile, each, 1), 0);
  const shareOf = (wanted) => eventsOf(sizes.filter((each) => each === wanted)) / eventsOf(sizes);
  expect([10, 30, 100].map(shareOf)).toEqual([0.25, 0.25, 0.5].map((share) => expect.closeTo(share, 1)));
});

test("a fixed size is kept, and a given plan gets the largest", () => {
  expect(new Set(sizesDrawn(20, { size: "55" }))).toEqual(new Set([55]));
  expect(new Set(sizesDrawn(20, {}, true))).toEqual(new Set([100]));
});

import { expect, test } from "vitest";
import { brief } from "./brief.ts";

const message = (last) =>
  JSON.stringify({ type: "state", items: [..."abcdefghij"].map((id) => ({ id, isGone: id === last })) });

test("a long message is cut where it is unchanged", () => {
  expect(brief(message("i"), 80, [])).not.toContain("true");
  expect(brief(message("i"), 80, [], message("none"))).toMatch(/^\{"type":"state".*….*"id":"i", "isGone":true\}/);
  expect(brief(message("i"), 500, [], message("none"))).not.toContain("…");
});

test("a cut keeps each value, and not a longer word that begins like it", () => {
  const text = brief(["put k10", "k1", "v7", "end"].join(" and so on ".repeat(20)), 80, ["k1", "v7"]);
  expect(text).toMatch(/^put .* k1 .* v7 /);
  expect(text.length).toBeLessThanOrEqual(80);
});

test("a time in microseconds stays whole, unlike a long fraction", () => {
  expect(brief("until 1700000003581969, id 0.5407676812345678", 80, [])).toBe("until 1700000003581969, id 0.54076768…");
});

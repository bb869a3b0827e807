import * as fc from "fast-check";
import { expect, test } from "vitest";
import { detailText } from "../state/facts.ts";
import { brief } from "./brief.ts";
import { pruned } from "./prune.ts";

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

test("nested data keeps the whole record that has the value, and its own plain fields", () => {
  const records = [1, 2, 3, 4, 5].map((seq) => ({ seq, key: "k1", value: `v${seq}`, from: { host: "c1", boot: 1 } }));
  const text = JSON.stringify({ type: "seal", sessions: { c1: [1, 2, 3], c2: [4, 5, 6] }, records, epoch: 7 });
  expect(brief(text, 100, ["v4"])).toMatch(/^\{"type":"seal", .*\{"seq":4, "key":"k1", "value":"v4",.*"epoch":7\}$/);
});

test("pruning keeps every value and closes every bracket", () => {
  const data = fc.jsonValue({ maxDepth: 4, noUnicodeString: true });
  const property = fc.property(data, data, fc.integer({ min: 10, max: 200 }), (before, after, length) => {
    const short = pruned(JSON.stringify([before, { value: "v42" }, after]), length, ["v42"]);
    const bare = short.replace(/"(?:[^"\\]|\\.)*"/g, "");
    expect(short).toContain("v42");
    expect(bare.match(/[[{]/g).length).toBe(bare.match(/[\]}]/g).length);
  });
  fc.assert(property);
});

test("a change of a long field shows the part that changed", () => {
  const textOf = (last) => `{a:1 b:2 c:3 d:4 e:5 f:6 g:7 h:8 i:9 j:10 k:11 l:${last} m:13}`;
  expect(detailText({ name: "all", before: textOf(12), value: textOf(99) })).toBe("all … l:12→l:99 …");
});

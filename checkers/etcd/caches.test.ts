import { expect, test } from "vitest";
import type { PlainJson } from "../history.ts";
import { checkCaches } from "./caches.ts";
import { Story } from "./story.fixture.ts";

const POD = { key: "/pods/a", value: "x", create_revision: 2, mod_revision: 3, version: 2 };

function judge(
  cached: readonly PlainJson[],
  listed: readonly PlainJson[] | null,
): readonly [number, readonly string[]] {
  const story = new Story();
  story.add(0, "invoke", "follow", null);
  story.add(0, "ok", "follow", { requests: [], compared: { prefix: "/pods/", revision: 7, cached, listed } });
  const { judged, violations } = checkCaches(story.events);
  return [judged, violations.map(({ message }) => message.replace(/ \(process.*/, ""))];
}

test("accepts a cache that is the list, and judges none whose revision is compacted", () => {
  expect(judge([POD], [POD])).toEqual([1, []]);
  expect(judge([], [])).toEqual([1, []]);
  expect(judge([POD], null)).toEqual([0, []]);
});

test("rejects a cache that has an object too many, one too few, or an old one", () => {
  const wrong = [1, ["at revision 7 the cache of /pods/ is wrong about /pods/a"]];
  expect(judge([POD], [])).toEqual(wrong);
  expect(judge([], [POD])).toEqual(wrong);
  expect(judge([{ ...POD, mod_revision: 2 }], [POD])).toEqual(wrong);
});

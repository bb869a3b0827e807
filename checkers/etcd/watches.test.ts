import { expect, test } from "vitest";
import type { PlainJson } from "../history.ts";
import { checkOrder } from "./order.ts";
import { shortStory } from "./story.fixture.ts";
import { checkWatches } from "./watches.ts";

type Responses = readonly (readonly PlainJson[])[];

type Seen = { readonly type: string; readonly kv: { readonly mod_revision: number } };

/** What is violated when one watch was sent everything, and another what `change` makes of it. */
function brokenBy(change: (responses: Responses) => Responses, progress = 0): readonly string[] {
  const story = shortStory();
  story.does(0, "kv/txn", {
    success: [{ request_put: { key: "k2", value: "d" } }, { request_put: { key: "k3", value: "e" } }],
  });
  story.watched(2, 1);
  story.watched(3, 1, change(story.eventsFrom(1)), progress);
  return checkWatches(story.evidence).map(({ property }) => property);
}

test("accepts watches that were sent everything, up to different revisions, and together", () => {
  expect(brokenBy((responses) => responses)).toEqual([]);
  expect(brokenBy((responses) => responses.slice(0, 2), 3)).toEqual([]);
  expect(brokenBy((responses) => [responses.flat()], 6)).toEqual([]);
});

test("ordered: rejects an earlier revision after a later one", () => {
  expect(brokenBy(([a, b, ...rest]) => [b!, a!, ...rest])).toEqual(["ordered"]); // there are five
});

test("unique: rejects an event that comes twice", () => {
  expect(brokenBy(([a, b, ...rest]) => [a!, b!, b!, ...rest])).toContain("unique");
});

test("a watch that is sent all changes again breaks what is said of watches, and nothing else", () => {
  const story = shortStory();
  story.watched(2, 1, [...story.eventsFrom(1), ...story.eventsFrom(1)]);
  expect(checkWatches(story.evidence).map(({ property }) => property)).toContain("ordered");
  expect(checkOrder(story.evidence).violations).toEqual([]);
});

test("reliable: rejects a revision that is left out", () => {
  expect(brokenBy(([a, , ...rest]) => [a!, ...rest])).toEqual(["reliable"]);
});

test("atomic: rejects a revision that comes in parts", () => {
  expect(brokenBy((responses) => [...responses.slice(0, 4), ...responses[4]!.map((event) => [event])])).toEqual([
    "atomic",
  ]);
});

test("a watch of a part is sent what it asked for, and all of that", () => {
  const watchedPart = (...revisions: readonly number[]): readonly string[] => {
    const story = shortStory();
    story.watched(2, 1);
    const events = story.eventsFrom(1).flat() as unknown as readonly Seen[];
    const sent = events.filter(({ kv }) => revisions.includes(kv.mod_revision)).map((event) => [event]);
    const value = {
      from: 1,
      progress: 5,
      responses: sent.map((each) => ({ events: each })),
      key: "k0",
      filters: ["NODELETE"],
    };
    story.add(3, "invoke", "watch", {});
    story.add(3, "ok", "watch", value);
    return checkWatches(story.evidence).map(({ property }) => property);
  };
  expect(watchedPart(2, 3)).toEqual([]);
  expect(watchedPart(2)).toEqual(["bookmarkable"]);
  expect(watchedPart(2, 3, 4)).toEqual(["reliable"]);
  expect(watchedPart(2, 3, 5)).toEqual(["reliable"]);
});

test("bookmarkable: rejects progress beyond what was sent", () => {
  expect(brokenBy((responses) => responses.slice(0, 3), 5)).toEqual(["bookmarkable"]);
});

test("rejects a previous value that was not the one before", () => {
  const change = ([a, b, ...rest]: Responses): Responses => {
    const [event] = b as readonly { readonly prev_kv: { readonly value: string } }[];
    return [a!, [{ ...event!, prev_kv: { ...event!.prev_kv, value: "z" } }], ...rest];
  };
  expect(brokenBy(change)).toEqual(["previous value"]);
});

import { expect, test } from "vitest";
import { OrganizerMonitor } from "./monitor.ts";
import type { Intent, ShownNote } from "./record.ts";

const counts = (have: { [actor: string]: number }) => new Map(Object.entries(have));
const at = (host: string) => ({ host, timeUs: 0, incarnation: 1, isQuarantined: false });
const created = { actor: "a", sequence: 1, seen: counts({}), isCreation: true, parent: "root", status: "note" };
/** Device a adds x and y, and deletes x. Meanwhile b edits x, and moves y below it. */
const INTENTS: Intent[] = [
  { ...created, note: "x", added: ["one"] },
  { ...created, note: "y" },
  { actor: "a", sequence: 2, seen: counts({ a: 1 }), note: "x", parent: "trash" },
  { actor: "b", sequence: 1, seen: counts({ a: 1 }), note: "x", added: ["two"], removed: ["one"] },
  { actor: "b", sequence: 2, seen: counts({ a: 1, b: 1 }), note: "y", parent: "x" },
];
const ALL = counts({ a: 2, b: 2 });
const X: ShownNote = { id: "x", parent: "trash", text: "two", status: "note", createdMs: 0, isFlagged: true };
const Y: ShownNote = { ...X, id: "y", parent: "x", text: "", isFlagged: false };

function violated(play: (listens: Required<OrganizerMonitor["listens"]>) => void, damaged = ""): unknown[] {
  const monitor = new OrganizerMonitor((host) => host === damaged);
  for (const intent of INTENTS) monitor.listens["organizer-intent"]!(intent, at("n1"));
  play(monitor.listens as never);
  return monitor.violations.map(({ property }) => property);
}

test.each<[string, ShownNote[], string[]]>([
  ["a correct merge", [X, Y], []],
  ["a missing note", [X], ["tree-shape"]],
  ["a note in two places", [X, Y, Y], ["tree-shape"]],
  ["a cycle", [{ ...X, parent: "y" }, Y], ["tree-shape"]],
  ["a lost word", [{ ...X, text: "" }, Y], ["edits-take-effect"]],
  ["a removed word", [{ ...X, text: "one two" }, Y], ["edits-take-effect"]],
  ["a lost move", [X, { ...Y, parent: "root" }], ["edits-take-effect"]],
  ["an invented status", [X, { ...Y, status: "open" }], ["edits-take-effect"]],
  ["an unmarked conflict", [{ ...X, isFlagged: false }, Y], ["recoverable"]],
])("a view with %s gets its verdict", (_, notes, properties) => {
  expect(violated((listens) => listens["organizer-view"]({ have: ALL, notes }, at("n1")))).toEqual(properties);
});

test("a deletion that saw everything must not be marked", () => {
  const notes = [
    { ...Y, parent: "root" },
    { ...X, text: "one" },
  ];
  expect(violated((listens) => listens["organizer-view"]({ have: counts({ a: 2 }), notes }, at("n1")))).toEqual([
    "recoverable",
  ]);
});

test("two views of the same changes must be equal", () => {
  const play: Parameters<typeof violated>[0] = (listens) => {
    listens["organizer-view"]({ have: ALL, notes: [X, Y] }, at("n1"));
    listens["organizer-view"]({ have: ALL, notes: [X, { ...Y, createdMs: 1 }] }, at("n2"));
  };
  expect(violated(play)).toEqual(["same-changes-same-notes"]);
});

test("only a damaged disk may lose what was shown as saved", () => {
  const play: Parameters<typeof violated>[0] = (listens) => {
    listens["organizer-saved"](ALL, at("n1"));
    listens["organizer-view"]({ have: counts({}), notes: [] }, at("n1"));
  };
  expect([violated(play), violated(play, "n1")]).toEqual([["saved-edits-survive"], []]);
});

test("a claim to be in sync binds both devices", () => {
  expect(violated((listens) => listens["organizer-synced"]({ peer: "n2", have: ALL }, at("n1")))).toEqual([
    "synced-means-synced",
  ]);
  const play: Parameters<typeof violated>[0] = (listens) => {
    listens["organizer-saved"](ALL, at("n2"));
    listens["host.up"]("n1", at("n1"));
    listens["organizer-synced"]({ peer: "n2", have: counts({}) }, at("n1"));
  };
  expect(violated(play)).toEqual(["synced-means-synced"]);
});

test("a change must not reuse a number", () => {
  expect(violated((listens) => listens["organizer-intent"]({ ...INTENTS[2]!, seen: counts({}) }, at("n2")))).toEqual([
    "unique-changes",
  ]);
});

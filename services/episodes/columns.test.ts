import { expect, test } from "vitest";
import { differsInNumber, hasDuplicateValue, spendsOneToken } from "./columns.ts";
import { linesOf } from "./evidence.ts";
import { acceptedIn } from "./found.ts";

const collection = { name: "rows", key: ["id"] };
const entryOf = (row) => ({ collection, isAdded: true, row, text: JSON.stringify(Object.entries(row)) });
const TOKEN = "a1b2c3d4";

test.each([
  ["two rows with one position", [{ n: 1 }, { n: 1 }], [{ n: 1 }, { n: 2 }], true, true],
  ["one wrong sum", [{ n: 1 }], [{ n: 2 }], false, true],
  [
    "a value that is equal anyway",
    [
      { n: 1, s: "a" },
      { n: 1, s: "b" },
    ],
    [
      { n: 1, s: "a" },
      { n: 1, s: "c" },
    ],
    false,
    false,
  ],
])("%s", (_, found, serial, isDuplicate, isNumber) => {
  const [rows, effect] = [found.map(entryOf), serial.map(entryOf)];
  const difference = { extra: rows.slice(-1), missing: effect.slice(-1) };
  expect([hasDuplicateValue(rows, { effect, difference }), differsInNumber(difference)]).toEqual([
    isDuplicate,
    isNumber,
  ]);
});

test.each([
  ["erased", { body: TOKEN }, { token: null }, true],
  ["marked as used", { path: `/${TOKEN}` }, { used: true }, true],
  ["a login", { headers: { key: TOKEN } }, { used: true }, false],
  ["the name of a balance", { body: TOKEN }, { balance: 4 }, false],
  ["not sent", { body: "other" }, { token: null }, false],
])("a token that is %s is spent or not", (_, request, update, isSpent) => {
  const was = { id: 1, token: TOKEN, used: false, balance: 5 };
  const changed = [{ collection, removed: [was], added: [{ ...was, ...update }] }];
  expect(spendsOneToken({ sent: [{ request }, { request }], change: { changed } })).toBe(isSpent);
});

test("a reused token stays accepted as a lost update", () => {
  const found = new Map([["as-if-serial: a reused token of POST /a in b", { check: "as-if-serial", cause: "other" }]]);
  expect(acceptedIn(found, ["as-if-serial: a lost update of POST /a in b"])).toHaveLength(1);
});

test("a row that is cut begins with the column that differs", () => {
  const long = Object.fromEntries([..."abcdefgh"].map((name) => [name, "some words of a title"]));
  const lines = linesOf(
    [
      { ...long, n: 1 },
      { a: 0, n: 1 },
    ].map(entryOf),
    undefined,
    ["n"],
  );
  expect(lines).toEqual([expect.stringMatching(/^\+ rows \{n: 1, a: .*…$/), "+ rows {a: 0, n: 1}"]);
});

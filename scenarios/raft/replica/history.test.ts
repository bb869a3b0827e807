import { expect, test } from "vitest";
import { Changes } from "./changes.ts";
import { History } from "./history.ts";

function setUp() {
  const violated = [];
  const host = { name: "n1", mark: () => {}, always: (holds, property) => holds || violated.push(property) };
  return { violated, host, history: new History() };
}

const at = (count, founder = "n1/1") => ({ count, schema: 0, founder });

test("members may apply the same command at the same position, but no other command and on no other state", () => {
  const { violated, host, history } = setUp();
  const call = history.begin();
  history.apply(host, call, at(0));
  history.apply(host, call, at(0));
  expect(violated).toEqual([]);
  history.apply(host, history.begin(), at(0));
  history.apply(host, call, at(0, "n2/1"));
  expect(violated).toEqual(["replica-one-history", "replica-one-history"]);
});

test("two calls with one client id and sequence number are one command", () => {
  const { violated, host, history } = setUp();
  history.apply(host, history.begin("c/1"), at(0));
  history.apply(host, history.begin("c/1"), at(1));
  expect(violated).toEqual(["replica-applies-once"]);
});

test.each([
  ["unavailable", ["replica-no-effect"]],
  ["indeterminate", []],
])("a command that takes effect after the error %s", (code, expected) => {
  const { violated, host, history } = setUp();
  const call = Object.assign(history.begin(), { code });
  history.apply(host, call, at(0));
  expect(violated).toEqual(expected);
});

test.each([
  [["unavailable", "refused"], ["replica-no-effect"]],
  [["indeterminate", "refused"], []],
])("a removal that takes effect before its two calls end with %j", (codes, expected) => {
  const { violated, host, history } = setUp();
  const changes = new Changes({ staying: [], version: 0 });
  const calls = codes.map(() => history.begin());
  const ends = calls.map((call) => changes.begin(host, call, { kind: "remove", name: "n2" }));
  const seat = { id: 2, name: "n2", isLeaving: false };
  changes.noteRoster({ version: 0, seats: [seat] }, { version: 1, seats: [{ ...seat, isLeaving: true }] });
  expect(changes.unrequested()).toBeUndefined();
  for (const [i, end] of ends.entries()) {
    calls[i].code = codes[i];
    end();
  }
  expect(violated).toEqual(expected);
});

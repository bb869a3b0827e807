/** Following an export must not change how its object behaves. */
import { expect, test } from "vitest";
import { followExports } from "./live-exports.ts";

test("an assignment to an object that inherits from the exports leaves them unchanged", () => {
  const defaults = { retries: 3 };
  const seen = [];
  followExports(defaults, defaults, ({ retries }) => seen.push(retries));
  const options = Object.assign(Object.create(defaults), { retries: 0 });
  expect([options.retries, defaults.retries, seen.at(-1)]).toEqual([0, 3, 3]);
  defaults.retries = 5;
  expect([options.retries, seen.at(-1)]).toEqual([0, 5]);
});

import { expect, test } from "vitest";
import { Never } from "./unexercised.ts";

test("only what every run has left out is untested, and a run without a result says nothing", () => {
  const never = new Never();
  for (const leftOut of [["bulk", "burst"], undefined, ["bulk"], ["bulk", "burst"]])
    never.add({ happened: { leftOut } });
  expect(never.report()).toEqual({ never: { leftOut: ["bulk"] } });
  never.add({ happened: { leftOut: [] } });
  expect(never.report()).toEqual({});
});

import { expect, test } from "vitest";
import { run } from "../../run/execute.ts";
import { lessonClockOffset } from "./clock-offset.ts";

test.each([
  [true, ["linearizable"]],
  [false, []],
])("with exceedsBound=%s, the violated properties are %j", async (exceedsBound, violated) => {
  const { properties } = await run(lessonClockOffset, { seed: "1", settings: { exceedsBound } });
  expect(properties.filter(({ verdict }) => verdict !== "valid").map(({ name }) => name)).toEqual(violated);
});

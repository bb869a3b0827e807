import { expect, test } from "vitest";
import { periodOf } from "./period.ts";

test.each([
  [1_000, ["*/5 * 9-17 * * *", "0,30 0 3 * * * 2040", "@secondly", { second: null, minute: 0, hour: 3 }]],
  [60_000, ["* 9-17 * * *", "0,30 9 * * 1", "0 9-17 * * *", "0 23,0 * * *", "0 * * * *", "@hourly", { hour: 3 }]],
  [
    86_400_000,
    ["0 3 * * *", "0 */6 * * *", "0 0 8-18/2 * * *", "0 9,17 * * *", "@daily", { minute: 0, hour: [3, 15] }],
  ],
])("schedules with a period of about %d ms", (periodMs, schedules) => {
  expect(schedules.filter((each) => periodOf(each) !== periodMs)).toEqual([]);
});

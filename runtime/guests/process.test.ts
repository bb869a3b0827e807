import { expect, test } from "vitest";
import { guest } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

test("a program's own listeners hear of its errors, and it goes on", async () => {
  const { lines } = await simulate({ n1: guest("./fixtures/errors.js") }, (control) => control.run(1_000_000));
  expect(lines).toEqual([
    "unhandledRejection promise",
    "uncaughtException immediate",
    "the immediate behind it",
    "uncaughtException timer",
    "the timer behind it",
    "exit 3",
  ]);
});

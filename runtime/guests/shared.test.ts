import { expect, test } from "vitest";
import { eventHooks } from "../event-hooks.ts";
import { guest } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

test("a guest's replacements of built-in values reach neither other hosts nor Seedbed", async () => {
  const values = () => [Date.now, Math.random, Error.prepareStackTrace, Error.stackTraceLimit];
  const before = values();
  const program = (...argv) => guest("./fixtures/replaces.cjs", { argv });
  const { lines } = await simulate({ n1: program("replace"), n2: program() }, async (control) => {
    const guarded = values();
    await control.run(100_000);
    expect(values()).toEqual(guarded);
  });
  expect(lines.toSorted()).toEqual(["false,false,false,false,false", "true,true,true,true,true"]);
  expect(values()).toEqual(before);
  expect([Date.leaked, Intl.DateTimeFormat.leaked, URL.prototype.leaked]).toEqual([undefined, undefined, undefined]);
});

test("an error in a hook of Seedbed ends the run", async () => {
  const n1 = () => void eventHooks().afterEvent.push(() => expect.unreachable("broken hook"));
  await expect(simulate({ n1 }, (control) => control.run(1_000))).rejects.toThrow("broken hook");
});

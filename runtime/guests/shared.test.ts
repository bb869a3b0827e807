import { expect, test } from "vitest";
import { reportSharedFunctions, eventHooks } from "../engine/event-hooks.ts";
import { guest } from "./guest.ts";
import { projects } from "./project.fixture.ts";
import { simulate } from "./run.fixture.ts";

const write = projects();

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

test("what a boot adds to built-in objects, or replaces while it loads, stays its own", async () => {
  const entry = write({
    "main.js": `const [name, util, { parse }] = [process.argv[2], require("util"), JSON];
      const read = () => [JSON.soon, [].last, {}.tag, util.own, JSON.parse("0"), Promise.late, Date.late, "".late].join("");
      console.log("boot", read());
      if (name) {
        JSON.soon = util.own = name;
        JSON.parse = (text) => (text === "0" ? name : parse(text));
        Object.defineProperty(Array.prototype, "last", { get: () => name });
        Object.defineProperties(Object.prototype, { tag: { value: name } });
        setTimeout(() => (Date.late ??= Promise.late ??= name) && Reflect.defineProperty(String.prototype, "late", { value: name }), 5);
      }
      setTimeout(() => console.log(read()), 10);
      setInterval(() => {}, 1000);`,
  });
  const program = (...argv) => guest(entry, { argv });
  const { lines } = await simulate({ n1: program("a"), n2: program("b"), n3: program() }, async (control) => {
    await control.run(100_000);
    control.restart("n1");
    await control.run(200_000);
    expect(reportSharedFunctions(control.world.properties, true)).toBeUndefined();
  });
  expect(lines.toSorted()).toEqual(["0", "aaaaaaaa", "aaaaaaaa", "bbbbbbbb", ...Array(4).fill("boot 0")]);
  expect([JSON.soon, [].last, {}.tag, JSON.parse("0"), "".late]).toEqual([
    undefined,
    undefined,
    undefined,
    0,
    undefined,
  ]);
});

test("a later replacement is named with its module, and makes a failure unknown", async () => {
  const entry = write({
    "main.js": 'setTimeout(require("./patch.js"), 5); setInterval(() => {}, 1000);',
    "patch.js": "const { sign } = Math; module.exports = () => (Math.sign = (number) => sign(number));",
  });
  const { marks } = await simulate({ n1: guest(entry), n2: guest(entry) }, async (control) => {
    await control.run(100_000);
    expect(reportSharedFunctions(control.world.properties, false)).toBeUndefined();
    expect(reportSharedFunctions(control.world.properties, true).cause).toContain("Math.sign, by /app/patch.js");
  });
  expect(marks).toEqual(["shared state changed: Math.sign, by /app/patch.js"]);
});

test("an error in a hook of Seedbed ends the run", async () => {
  const n1 = () => void eventHooks().afterEvent.push(() => expect.unreachable("broken hook"));
  await expect(simulate({ n1 }, (control) => control.run(1_000))).rejects.toThrow("broken hook");
});

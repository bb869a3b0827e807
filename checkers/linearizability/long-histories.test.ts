/** Histories that are too long for brute force, and whose verdicts follow from their construction. */
import { expect, test } from "vitest";
import { checkLinearizability } from "./check.ts";
import { longHistory, swapAnswers } from "./long-history.fixture.ts";
import { counterModel } from "./models/counter.ts";
import { casRegisterModel, refineRegister } from "./models/register.ts";

/** Neither object returns to an earlier value, so a late read cannot return what an early one did. */
const OBJECTS = {
  "cas-register": {
    modelFor: (operations) => refineRegister(casRegisterModel({ init: 0 }), operations),
    update: (draw, number) =>
      draw() < 0.5 ? { f: "write", input: number + 1 } : { f: "cas", input: [Math.max(0, number - 2), number + 1] },
    step: (value, { f, input }) =>
      f === "write" ? [input, null] : value === input[0] ? [input[1], true] : [value, false],
  },
  counter: {
    modelFor: () => counterModel(0),
    update: (draw) => ({ f: "add", input: 1 + Math.floor(5 * draw()) }),
    step: (value, { input }) => [value + input, null],
  },
};

test.each(Object.keys(OBJECTS))("1,000 operations on a %s are valid, unless two distant reads are swapped", (name) => {
  const { modelFor, update, step } = OBJECTS[name];
  const verdictOf = (operations) => checkLinearizability(operations, modelFor(operations), { isShrinking: false }).kind;
  for (const [seed, crashedPercent] of [0, 0, 0.5].entries()) {
    let value = 0;
    const operations = longHistory({
      seed,
      operations: 1_000,
      clients: 5,
      crashedPercent,
      call: (draw, number) => (draw() < 0.5 ? { f: "read", input: null } : update(draw, number)),
      apply: (call) => (call.f === "read" ? value : ([value] = step(value, call))[1]),
    });
    expect(verdictOf(operations)).toBe("valid");
    expect(verdictOf(swapAnswers(operations, 500, ({ f }) => f === "read", 100))).toBe("invalid");
  }
});

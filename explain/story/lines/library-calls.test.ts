import { expect, test } from "vitest";
import { withLibraryCalls } from "./library-calls.ts";

/** The calls that are shown of the first stack. Each call is "library.function". */
function shown(...stacks: string[]): string {
  const callOf = (key) => ({ library: key.split(".")[0], name: key, key, text: () => key });
  const libraryCalls = new Map(stacks.map((stack, at) => [at, stack.split(" ").map(callOf)]));
  return withLibraryCalls([{ step: {}, at: 0 }], { libraryCalls, outcome: { trace: [] } }, false)[0].step.calls.join(
    " ",
  );
}

test("the calls reach past a transport that delivers a message and sends its answer", () => {
  const stacks = ["wire.frame wire.send sync.answer wire.onData", "wire.frame wire.send sync.greet wire.onOpen"];
  expect(shown(...stacks, "wire.frame wire.pong")).toBe("wire.send sync.answer");
  expect(shown(...stacks, "wire.open main.socket sync.connect main.start")).toBe("wire.frame sync.answer");
});

test("a helper between the calls of a library is left out", () => {
  expect(shown("lock.grant events.emit lock.onData", "lock.deny events.emit lock.onData")).toBe(
    "lock.grant lock.onData",
  );
});

/** Which runs get a remark, and what a failure shows of an error. */
import { expect, test } from "vitest";
import { echo, never, outcomeOf, PAUSE, throwing } from "./calls.fixture.ts";

const running = (participant) => echo(never, { participant });

test("an ordinary run has no remark, and one that calls always() has checked results", async () => {
  const plain = await outcomeOf(running(() => ({ call: () => 1 })));
  const asserting = await outcomeOf(running((host) => ({ call: () => host.always(true, "fine") })));
  expect(plain.remarks).toBeUndefined();
  expect(JSON.stringify(plain.happened)).toContain("results (model");
  expect(JSON.stringify(asserting.happened)).not.toContain("results (model");
});

test("each message of atRest() is a remark", async () => {
  const { remarks } = await outcomeOf(running(() => ({ call: () => 1, atRest: () => ["a leak", "a held lock"] })));
  expect(remarks).toMatchObject([
    { kind: "at-rest", subject: "a leak" },
    { kind: "at-rest", subject: "a held lock" },
  ]);
});

test("an uncaught error after a success says how to search past it", async () => {
  const participant = (host) => {
    host.spawn("crash", () => host.timers.sleep(2_000_000).then(throwing(new Error("late"))));
    return { call: () => 1 };
  };
  expect((await outcomeOf(running(participant), [PAUSE])).remarks).toMatchObject([{ kind: "uncaught-error" }]);
});

test("a failure shows the fields of a thrown object, which expectedErrors does not search", async () => {
  const thrown = throwing({ code: -32000, message: "Error", data: "nonce too low" });
  const { reason } = await outcomeOf(echo(thrown, { expectedErrors: ["nonce"] }));
  expect(reason).toContain("fields: data: 'nonce too low'");
});

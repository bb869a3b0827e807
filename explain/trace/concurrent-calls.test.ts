import { expect, test } from "vitest";
import { allSteps } from "../story/all-steps.ts";

const invoke = (process, f, key, value = null) => ({ action: "client.invoke", data: { process, f, key, value } });
const send = (it, type = "ask") => ({ action: "net.send", data: { to: "n1", type, content: JSON.stringify(it) } });

/** What n1 is said to get, if c1 does all this in one event. */
function received(...deeds): string[] {
  const own = deeds.map(({ action, data }, ordinal) => ({ event: 1, host: "c1", action, data: { ...data, ordinal } }));
  const arrivals = own
    .filter(({ action }) => action === "net.send")
    .map(({ data }, i) => ({
      event: 2 + i,
      host: "n1",
      action: "net.deliver",
      data: { ...data, from: "c1" },
      cause: 1,
    }));
  const trace = [...own, ...arrivals].map((each) => ({ timeUs: each.event, cause: 0, ...each }));
  const steps = allSteps({ outcome: { trace }, reports: [] }, new Map(), null);
  return steps.flatMap(({ text }) => /^n1 gets (.*) from c1/.exec(text)?.[1] ?? []);
}

const [A, B] = [invoke(0, "write", "a", "first"), invoke(1, "write", "b", "second")];

test("a message belongs to the concurrent call whose key and value it has", () => {
  expect(received(A, B, send({ a: "first" }), send({ b: "second" }))).toEqual(["write a first", "write b second"]);
});

test("a message belongs to the call that sent it before the next one began", () => {
  expect(received(A, send({ id: 1 }), B, send({ id: 2 }))).toEqual(["write a first", "ask {id:2}"]);
});

test("the phases of a call keep their own names", () => {
  expect(received(A, send({}, "hello"), send({}, "write"))).toEqual(["hello", "write a first"]);
});

test("a message that fits several calls is shown itself", () => {
  expect(received(A, B, send({ a: "first", b: "second" }))).toEqual(["ask {a:first,b:second}"]);
  expect(received(A, invoke(1, "read", "a"), send({ key: "a" }))).toEqual(["ask {key:a}"]);
});

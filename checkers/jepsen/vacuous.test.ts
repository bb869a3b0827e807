import { expect, test } from "vitest";
import { checkHistory, readHistory } from "../index.ts";

/** Each operation is "function argument -> result" in EDN, done by one process. */
function verdictOf(model: string, operations: readonly string[]) {
  const text = operations.flatMap((operation) => {
    const [, f, value, result = value] = /^(\S+) (.*?)(?: -> (.*))?$/.exec(operation)!;
    return [
      `{:process 0 :type :invoke :f :${f} :value ${value}}\n`,
      `{:process 0 :type :ok :f :${f} :value ${result}}\n`,
    ];
  });
  return checkHistory(readHistory([text.join("")]), { model });
}

test.each([
  ["counter-bounds", ["add 1", "get nil -> 7"], "no read completed"],
  ["unordered-queue", ["enqueue 1", "fetch nil -> 7"], "drain completed"],
  ["counter-bounds", ["add 9007199254740991", "add 2", "read nil -> 9007199254740992"], "below 2^53"],
  ["bank", ["read nil -> {0 9007199254740993}", "read nil -> {0 9007199254740992}"], "below 2^53"],
])("%s is unknown for %j", (model, operations, reason) => {
  expect(verdictOf(model, operations)).toMatchObject({ kind: "unknown", reason: expect.stringContaining(reason) });
});

test("a counter is exact up to the largest safe integer", () => {
  const adds = ["add 9007199254740990", "add 1"];
  expect(verdictOf("counter-bounds", [...adds, "read nil -> 9007199254740991"]).kind).toBe("valid");
  expect(verdictOf("counter-bounds", [...adds, "read nil -> 9007199254740990"]).kind).toBe("invalid");
});

import { expect, test } from "vitest";
import { z } from "zod";
import { fieldsAt } from "./issue.ts";
import { parsePlan } from "./parse-plan.ts";

const variant = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("a"), x: z.strictObject({ deep: z.int() }).optional() }),
  z.strictObject({ kind: z.literal("b"), y: z.int() }),
]);
const schema = z.strictObject({
  list: z.array(z.lazy(() => variant)),
  named: z.record(z.string(), z.union([z.string(), z.strictObject({ z: z.int() })])),
});
const value = { list: [{ kind: "a", x: {} }, { kind: "b" }], named: { one: {} } };

test.each([
  [[], ["list", "named"]],
  [
    ["list", 0],
    ["kind", "x"],
  ],
  [
    ["list", 1],
    ["kind", "y"],
  ],
  [["list", 0, "x"], ["deep"]],
  [["named", "one"], ["z"]],
])("the fields at %j are those of that object", (path, fields) => {
  expect(fieldsAt(schema, path, value)).toEqual(fields);
});

test("a misspelt field of a trigger gets a suggestion from the trigger's fields", () => {
  const fault = { kind: "kill", hosts: ["n1"], forUs: 1, when: { on: "mark", name: "x", count: 1, nane: "x" } };
  const context = { hosts: ["n1"], groups: [], targets: [], kinds: ["kill"] };
  expect(() => parsePlan({ format: 1, faults: [fault] }, context)).toThrow(/unknown field "nane".*\n.*"name"/);
});

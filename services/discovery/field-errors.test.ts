import fc from "fast-check";
import { expect, test } from "vitest";
import { fieldErrorsIn } from "./field-errors.ts";
import { fieldsOfSchema } from "./hints.ts";
import { documentIn, operationsOf } from "./openapi.ts";

function read(body, log = []) {
  const complaints = fieldErrorsIn(typeof body === "string" ? body : JSON.stringify(body), "/things", log);
  return complaints
    .filter(({ path }) => path.length > 0)
    .map(({ path, verdict, hint }) => [path.join("."), verdict, ...Object.values(hint)].join(" "));
}

test.each([
  [
    "zod 3",
    { issues: [{ path: ["user", "age"], message: "Required", expected: "number" }] },
    ["user.age missing number"],
  ],
  [
    "zod 4, as text",
    {
      error: {
        message: JSON.stringify([{ path: ["items", 2, "size"], message: "Invalid option", values: ["s", "m"] }]),
      },
    },
    ["items.0.size wrong s,m"],
  ],
  [
    "zod, flattened",
    { fieldErrors: { title: ["String must contain at least 12 character(s)"] } },
    ["title wrong string 12"],
  ],
  [
    "zod, joined",
    { message: "name: Required, kind: Invalid enum value. Expected 'a' | 'b', received 'c'" },
    ["name missing", "kind wrong a,b"],
  ],
  [
    "Joi",
    { message: '"a.b" is required, "role" must be one of [user, admin], "x" is not allowed' },
    ["a.b missing", "role wrong user,admin", "x unwanted"],
  ],
  [
    "class-validator",
    {
      message: ["email must be an email", "each value in tags must be a string", "property x should not exist"],
      path: "/things",
    },
    ["email wrong string email", "tags.0 wrong string", "x unwanted"],
  ],
  [
    "class-validator, nested",
    { errors: [{ property: "a", children: [{ property: "n", constraints: { min: "n must not be less than 5" } }] }] },
    ["a.n wrong 5"],
  ],
  [
    "express-validator",
    { errors: [{ type: "field", msg: "Invalid value", path: "price", location: "body" }] },
    ["price wrong"],
  ],
  [
    "Fastify",
    { code: "FST_ERR_VALIDATION", message: "body/user must have required property 'email'" },
    ["user.email missing"],
  ],
  ["Fastify, a limit", { message: "body/name must NOT have fewer than 4 characters" }, ["name wrong string 4"]],
  ["ajv", [{ instancePath: "/n", message: "must be integer" }], ["n wrong number"]],
  ["a map of fields", { errors: { email: ["has already been taken"] } }, ["email taken"]],
  ["a sentence", { errors: { body: ["A username is required"] } }, ["username missing"]],
  ["a list", "Title, body and tag are required", ["title missing", "body missing", "tag missing"]],
  ["a denial", { message: "Authentication required" }, []],
])("the complaints of %s are read", (_name, body, expected) => {
  expect(read(body)).toEqual(expected);
});

test("a log counts only for the messages of databases", () => {
  const log = ['ERROR 23502: null value in column "owner_id" of relation "things"', "title must be logged"];
  expect(read("Internal Server Error", log)).toEqual(["owner_id missing"]);
});

test("no response and no document makes a reader throw", () => {
  const words = fc.constantFrom(
    ...[
      "path",
      "message",
      "errors",
      "children",
      "keys",
      "property",
      "params",
      "$ref",
      "#",
      "#/paths",
      "allOf",
      "items",
    ],
    ...[
      "properties",
      "required",
      "paths",
      "/a",
      "post",
      "parameters",
      "requestBody",
      "content",
      "servers",
      "toString",
      "name",
      "in",
      "query",
    ],
  );
  const { value } = fc.letrec((tie) => ({
    value: fc.oneof(
      { maxDepth: 5 },
      words,
      fc.jsonValue({ maxDepth: 1 }),
      fc.array(tie("value"), { maxLength: 3 }),
      fc.dictionary(words, tie("value"), { maxKeys: 4 }),
    ),
  }));
  const property = fc.property(value, (each) => {
    fieldErrorsIn(JSON.stringify(each), "/");
    documentIn(JSON.stringify(each));
    fieldsOfSchema(each);
    operationsOf({ servers: each, paths: { "/a": { post: each }, "/b": each } });
  });
  fc.assert(property, { seed: 1, numRuns: 500 });
});

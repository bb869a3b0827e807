import { expect, test } from "vitest";
import { withFittingFields, withFittingPaths } from "./fit.ts";

const ROUTES = ["POST /api/users", "POST /api/admin/users", "GET /api/tags", "PUT /api/notes/:id", "GET /:code"];

test.each([
  [
    ["POST /users", "GET /tags?a=b/c", "PUT /notes/{{a.body.id}}", "POST /nowhere"],
    ["POST /api/users", "GET /api/tags?a=b/c", "PUT /api/notes/{{a.body.id}}", "POST /nowhere"],
  ],
  [
    ["POST /v1/users", "GET /v1/tags"],
    ["POST /api/users", "GET /api/tags"],
  ],
  [
    ["POST /api/admin/users", "GET /abc"],
    ["POST /api/admin/users", "GET /abc"],
  ],
])("the paths %j get the prefix that most routes agree on", (given, fitted) => {
  const { steps } = withFittingPaths({ name: "a", steps: given.map((request) => ({ request })) }, ROUTES);
  expect(steps.map(({ request }) => request)).toEqual(fitted);
});

test.each([
  ["token", "tokens.access.token"],
  ["refreshToken", "tokens.refresh.token"],
  ["id", "user._id"],
  ["user", "user"],
  ["slug", "slug"],
])("a reference to %s becomes one to %s", (given, fitted) => {
  const body = { user: { _id: "a" }, tokens: { refresh: { token: "b" }, access: { token: "c" } } };
  const step = withFittingFields({ request: "POST /", body: `{{login.body.${given}}}` }, new Map([["login", body]]));
  expect(step.body).toBe(`{{login.body.${fitted}}}`);
});

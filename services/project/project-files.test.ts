import * as path from "node:path";
import { expect, test } from "vitest";
import { FlowsFile } from "../../cli/try/flows-file.ts";
import { folderWith } from "./project.fixture.ts";
import { projectFilesOf } from "./project-files.ts";

test("OpenAPI documents are found by their names and contents", () => {
  const files = {
    "docs/openapi.yml": "openapi: 3.0.0\npaths: {}",
    "swagger.json": { swagger: "2.0" },
    "api.json": "{",
  };
  expect(projectFilesOf(folderWith(files)).documents).toEqual([{ swagger: "2.0" }, { openapi: "3.0.0", paths: {} }]);
});

test.each([
  ["openapi.yaml", "openapi: 3.0.0\npaths:\n  a: b: c\n", /openapi\.yaml: line 3: /],
  ["openapi.yaml", "openapi: 3.0.0\npaths: &a { b: *a }\n", /openapi\.yaml: an alias cannot be resolved/],
  ["swagger.json", '{ "swagger": "2.0",\n  paths }', /swagger\.json: line 2: /],
  ["swagger.json", '{ "swagger": "2.0", "paths": [] }', /swagger\.json: paths: expected an object/],
])("a malformed %s gets an error with its place: %#", (name, text, message) => {
  expect(() => projectFilesOf(folderWith({ [name]: text }))).toThrow(message);
});

test("a flow that try has written is its own until it is edited", () => {
  const stem = path.join(folderWith({}), "a");
  const file = new FlowsFile(stem);
  const [flow] = file.flowsAfter([
    { flow: { name: "one", steps: [{ request: "POST /", body: { 2: 1, a: [] } }] }, dropped: [] },
  ]);
  const edited = { ...flow, name: "two", steps: [{ request: "POST /other" }] };
  file.write([flow, edited]);
  expect(new FlowsFile(stem).own).toEqual([edited]);
});

import * as path from "node:path";
import { expect, test } from "vitest";
import { Environment } from "../../services/project/environment.ts";
import { folderWith } from "../../services/project/project.fixture.ts";
import { projectOf } from "../../services/project/project.ts";
import { choiceLines } from "./choices.ts";

const SOURCES = { "src/index.js": "exports.app = app;", "src/app.js": "app.listen(80);", "mock.js": "it.listen(1);" };
const WATCH = { "test:api": "node mock.js", watch: "nodemon src/app.js" };

function textOf(scripts, files = {}, looked = {}) {
  const root = folderWith({ ...SOURCES, ...files, "package.json": { scripts } });
  const environment = new Environment(root, { KEY: "typed" });
  const lines = choiceLines(projectOf([], root), environment, { hosts: {}, missing: [], ...looked });
  return lines.join("\n").replaceAll(`${path.relative(".", root)}/`, "");
}

test("without a start script, a file that opens a port is preferred to one that only exports", () => {
  expect(textOf(WATCH)).toContain('try started src/app.js (from the script "watch")');
  expect(textOf({ "test:api": "node mock.js" })).toContain("try started src/index.js (by its name");
});

test("a start script that opens no port is followed, and the other file is named", () => {
  const text = textOf({ ...WATCH, start: "NODE_ENV=staging node src/index.js" });
  expect(text).toContain("NODE_ENV=staging (from the script)\n  KEY (from --env)");
  expect(text).toContain('src/app.js opens a port, and the script "watch" names it');
});

test("variables for development are found in a folder, and those of other packages are not", () => {
  const files = { "src/envs/development.env": "DB_PORT=5000", "src/envs/live.env": "", "web/.env.example": "A=1" };
  const text = textOf(WATCH, { ...files, "web/package.json": {} }, { misdirected: ["localhost:5000"] });
  expect(text).toContain("DB_PORT (from src/envs/development.env)");
  expect(text).toContain("own HTTP port, localhost:5000, as if that were a server; it is in DB_PORT.");
  expect(text).toContain("Not read: src/envs/live.env. ");
});

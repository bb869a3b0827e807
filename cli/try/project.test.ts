import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";
import { environmentOf } from "./environment.ts";
import { writeGenerated } from "./generated-files.ts";
import { entriesOfCommand, projectOf, setupOf } from "./project.ts";

function folderWith(files) {
  const folder = temporaryFolder();
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), text);
  }
  return folder;
}

test.each([
  ["node server.js", ["server.js"]],
  ["NODE_ENV=production node --env-file=.env -r dotenv/config ./bin/www", ["./bin/www"]],
  ["tsc && tsx watch src/app.ts", ["src/app.ts"]],
  ["nest start", []],
])("%s runs %j", (command, files) => {
  expect(entriesOfCommand(command)).toEqual(files);
});

test.each([
  [{ scripts: { start: "node dist/main.js" } }, ["src/main.ts", "dist/main.js"], ["src/main.ts"]],
  [{ main: "a.js", scripts: { worker: "node b" } }, ["a.js", "b.js"], ["a.js", "b.js"]],
  [{ main: "gone.js" }, ["src/index.ts"], ["src/index.ts"]],
])("the programs of %j", (manifest, files, expected) => {
  const root = folderWith({
    "package.json": `\ufeff${JSON.stringify(manifest)}`,
    ...Object.fromEntries(files.map((file) => [file, ""])),
  });
  expect(projectOf([], root).entries).toEqual(expected.map((file) => path.join(root, file)));
});

test.each([
  ["{}", "Found no entry point"],
  ["{ nope", "package.json"],
])("the package.json %s is an error", (text, message) => {
  expect(() => projectOf([], folderWith({ "package.json": text }))).toThrow(message);
});

const DOT_ENV = '# comment\nexport HOST=db\nPASSWORD="a#b"\nURL=postgres://app:$' + "{PASSWORD}@$" + "{HOST}/app\n";

test.each([
  ["plain", DOT_ENV],
  ["with a byte order mark and CRLF", `\ufeff${DOT_ENV.replaceAll("\n", "\r\n")}`],
  ["in UTF-16", Buffer.from(`\ufeff${DOT_ENV}`, "utf16le")],
])("a .env file, %s", (_, contents) => {
  expect(environmentOf(folderWith({ ".env": contents }), { FIXED: "1" }, false).env).toEqual({
    HOST: "db",
    PASSWORD: "placeholder",
    URL: "postgres://app:placeholder@db/app",
    FIXED: "1",
  });
});

test("a generated file is replaced until somebody edits it", () => {
  const file = path.join(temporaryFolder(), "a.scenario.mjs");
  writeGenerated({ [file]: "one\n" });
  fs.writeFileSync(file, fs.readFileSync(file, "utf8").replaceAll("\n", "\r\n"));
  writeGenerated({ [file]: "two\n" });
  fs.appendFileSync(file, "// mine\n");
  expect(() => writeGenerated({ [file]: "three\n" })).toThrow("try never overwrites edits");
  expect(fs.readFileSync(file, "utf8")).toMatch(/\ntwo\n\/\/ mine\n$/);
});

test.each([
  [{ "db:seed": "tsx seed.ts", "db:migrate": "tsx migrate.ts" }, ["migrate.ts", "seed.ts"]],
  [{ migrate: "knex migrate:latest" }, ["db/schema.sql"]],
])("the scripts %j create the tables with %j", (scripts, files) => {
  const sources = { "migrate.ts": "", "seed.ts": "", "db/schema.sql": "" };
  const folder = folderWith({ "package.json": JSON.stringify({ scripts }), ...sources });
  expect(setupOf(folder)).toEqual(files.map((file) => path.join(folder, file)));
});

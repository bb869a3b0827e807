/** What a guest sees of the real file system. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const write = projects();
const READ = `const fs = require("fs");
  const read = (file) => { try { return fs.readFileSync(file, "utf8"); } catch (error) { return error.code; } };`;

test("secrets, version control and what lies outside of the project are invisible", async () => {
  const hidden = [".env", ".env.local", "config/test.env", ".git/config", ".npmrc", "link", "alias", "../outside.js"];
  const files = {
    "main.js": `${READ} console.log(${JSON.stringify(hidden)}.map(read).join(), read("config/a"), fs.readdirSync(".").join());
      for (const name of ["../outside.js", "./link"]) try { require(name); } catch (error) { console.log(error.code); }
      try { require("./.env"); } catch (error) { console.log(error.code); }`,
    "package.json": "{}",
    ...Object.fromEntries(hidden.map((name) => [name, "exports.secret = 1;"])),
    link: "-> ../outside.js",
    alias: "-> .env",
    "config/a": "shown",
  };
  expect((await runScript(write(files))).lines).toEqual([
    `${hidden.map(() => "ENOENT").join()} shown config,main.js,node_modules,package.json`,
    "MODULE_NOT_FOUND",
    "MODULE_NOT_FOUND",
    "MODULE_NOT_FOUND",
  ]);
});

test("a program may import a file by its real path", async () => {
  const library = write({ "library.mjs": 'export { n } from "./n.mjs";', "n.mjs": "export const n = 1;" });
  const entry = write({ "main.mjs": `import { n } from ${JSON.stringify(library)}; console.log(n);` });
  expect((await runScript(entry)).lines).toEqual(["1"]);
});

test("files shows more, and seesProject less", async () => {
  const entry = write({
    "main.js": `${READ} console.log(read(".env"), read("data"), read("../x"));`,
    ".env": "A",
    data: "B",
    "../x": "C",
  });
  expect((await runScript(entry, { files: [".env", "../x"] })).lines).toEqual(["A B C"]);
  expect((await runScript(entry, { seesProject: false })).lines).toEqual(["ENOENT ENOENT ENOENT"]);
});

test("/app is the nearest directory with the program's files, or root", async () => {
  const entry = write({
    "src/main.js": `${READ} console.log(__dirname, read(__dirname + "/../view"));`,
    "package.json": "{}",
    view: "V",
  });
  expect((await runScript(entry)).lines).toEqual(["/app V"]);
  expect((await runScript(entry, { root: path.join(entry, "../..") })).lines).toEqual(["/app/src V"]);
  expect(() => guest(entry, { root: path.join(entry, "../../node_modules") })).toThrow(
    "root must be a directory that holds",
  );
});

test("a write leaves the real file alone, and a power loss leaves the installed or the new text", async () => {
  const entry = write({
    "main.js": `${READ} console.log(read("note")); fs.appendFileSync("note", "+"); setInterval(() => {}, 1e3);`,
    note: "installed",
  });
  const seen = new Set();
  for (let seed = 0; seed < 12; seed++) {
    const script = async (control) => {
      await control.run(100_000);
      control.powerLoss("n1");
      control.boot("n1");
      await control.run(200_000);
    };
    seen.add((await simulate({ n1: guest(entry) }, script, { seed: `${seed}` })).lines[1].replace(/\0$/, "+"));
  }
  expect([...seen].sort()).toEqual(["installed", "installed+"]);
  expect(fs.readFileSync(path.join(entry, "../note"), "utf8")).toBe("installed");
});

test("paths, stacks and the digest do not depend on where the project and its linked packages are", async () => {
  const files = {
    "main.ts": 'import { where } from "linked"; console.log(where(), Math.floor(performance.now()));',
    "package.json": "{}",
    "node_modules/linked": "-> ../../library",
    "../library/package.json": '{ "name": "linked" }',
    "../library/index.js": 'exports.where = () => [require("own"), new Error().stack.length, new Error().stack];',
    "../library/node_modules/own/index.js": "module.exports = __filename;",
  };
  const [first, second] = [await runScript(write(files)), await runScript(write(files))];
  expect(first.lines.join()).toMatch(/\/linked\/linked\/node_modules\/own\/index\.js.*\/app\/main\.ts:1.* 0$/s);
  expect(second).toEqual(first);
});

test("the hash of a program changes with any file that it has loaded or read", async () => {
  const files = {
    "main.js": `${READ} require("./" + "late"); require("one"); require("./typed"); read("view"); setInterval(() => {}, 1e3);`,
    "late.js": "",
    "typed.ts": "export class A { field; }",
    "tsconfig.json": '{ "compilerOptions": { "target": "ES2021" } }',
    "node_modules/one/index.js": "1",
    view: "2",
    unused: "3",
  };
  const hashWith = async (changed) => {
    let hash = "";
    await simulate({ n1: guest(write({ ...files, [changed]: "// changed" })) }, async (control) => {
      await control.run(1_000);
      hash = control.world.programs.get("/app/main.js");
    });
    return hash;
  };
  const hashes = [];
  for (const name of ["new", "unused", "late.js", "node_modules/one/index.js", "view", "tsconfig.json"])
    hashes.push(await hashWith(name));
  expect(hashes[1]).toBe(hashes[0]);
  expect(new Set(hashes).size).toBe(5);
});

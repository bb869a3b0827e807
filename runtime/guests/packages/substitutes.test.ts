import { expect, test } from "vitest";
import { projects, runScript } from "../project.fixture.ts";

const write = projects();

test("an add-on, a thread or a process is refused with the name of its package, unless that has a fallback", async () => {
  const entry = write({
    "main.js": `for (const name of ["fallback", "duckdb", "@napi/image", "pool", "own-loader"])
      try { console.log(require(name)); } catch (error) { console.log(error.message); }`,
    "node_modules/fallback/index.js":
      'try { require("node-gyp-build")(__dirname); } catch { module.exports = "in JavaScript"; }',
    "node_modules/duckdb/index.js": 'require("bindings")("better_sqlite3.node");',
    "node_modules/@napi/image/index.js":
      'try { require("@napi/image-linux-x64-gnu"); } catch { throw new Error("Reinstall it"); }',
    "node_modules/@napi/image-linux-x64-gnu/index.node": "",
    "node_modules/pool/index.js": 'new (require("worker_threads").Worker)("w.js");',
    "node_modules/own-loader/index.js": 'process.report.getReport(); process.dlopen(module, __dirname + "/a.node");',
  });
  expect((await runScript(entry)).lines).toEqual([
    "in JavaScript",
    expect.stringMatching(/^The native add-on of the package duckdb cannot run .*use Postgres/),
    expect.stringMatching(
      /^The native add-on of the package @napi\/image cannot run .*turn this feature.*replace: { "@napi\/image": false }/,
    ),
    expect.stringMatching(/^node:worker_threads Worker cannot run .* The package pool has called it\.$/),
    expect.stringMatching(/^The native add-on of the package own-loader cannot run/),
  ]);
});

test("a package that is imported unconditionally loads without its add-on, and throws when it is called", async () => {
  const entry = write({
    "main.mjs": `import { send } from "mailer"; console.log("loaded");
      try { send(); } catch (error) { console.log(error.message); }`,
    "node_modules/mailer/index.js": 'const { inline } = require("css");\nexports.send = () => inline("mail");',
    "node_modules/css/index.js": 'module.exports = require("./binding");',
    "node_modules/css/binding.js": 'module.exports = require("./css.node");',
    "node_modules/css/css.node": "",
  });
  expect((await runScript(entry)).lines).toEqual([
    "loaded",
    expect.stringMatching(/^The native add-on of the package css /),
  ]);
});

test("watchers report nothing, and keep a script running until they are closed", async () => {
  const entry = write({
    "main.js": `const fs = require("fs"), changed = () => console.log("changed");
      const watcher = fs.watch(__dirname, changed);
      fs.watchFile(__filename, changed);
      fs.promises.watch(__dirname, { persistent: false }).next().then(changed);
      setTimeout(() => { fs.writeFileSync("new", ""); watcher.close(); fs.unwatchFile(__filename); console.log("closed"); }, 100).unref();
      process.on("exit", (code) => console.log(code));`,
  });
  expect((await runScript(entry)).lines).toEqual(["closed", "0"]);
});

test("what a program adds to Reflect, even permanently, stays in its boot", async () => {
  const entry = write({
    "main.js": 'console.log(Reflect.registry); Object.defineProperty(Reflect, "registry", { value: 1 });',
  });
  for (const _ of [1, 2]) expect((await runScript(entry)).lines).toEqual(["undefined"]);
});

test("a script does not end while it waits for a callback of node:crypto", async () => {
  const entry = write({
    "main.mjs": `import { randomBytes } from "node:crypto"; import { setTimeout } from "node:timers/promises";
      for (let i = 0; i < 30; i++) await setTimeout(10).then(() => new Promise((done) => randomBytes(1, done)));
      console.log("done");`,
  });
  expect((await runScript(entry)).lines).toEqual(["done"]);
});

/** Errors, stacks and call sites of loaded modules. */
import { expect, test } from "vitest";
import { guestCallSite } from "../../engine/event-hooks.ts";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";
import { simulate } from "../run.fixture.ts";

const write = projects();
const printedBy = async (files) => (await runScript(write(files))).lines;

test("an unresolved require or import() throws when it runs, each time", async () => {
  const lines = await printedBy({
    "main.mjs": `import drivers from "drivers";
      const loads = [drivers.absent, drivers.absent, drivers.relative, () => import("nowhere/file.js"), () => import("./lazy.mjs")];
      for (const load of loads) await (async () => load())().catch((error) => console.log(error.code, error.message));
      console.log(drivers.nested());`,
    "lazy.mjs": 'import { name } from "elsewhere"; console.log(name);',
    "node_modules/drivers/index.js": `exports.absent = () => require("driver");
      exports.relative = () => require("./build/driver");
      exports.nested = () => require("owner");`,
    "node_modules/owner/index.js": 'module.exports = require("driver");',
    "node_modules/owner/node_modules/driver/index.js": 'module.exports = "found by its owner";',
  });
  expect(lines).toEqual([
    "MODULE_NOT_FOUND Cannot find module 'driver'",
    "MODULE_NOT_FOUND Cannot find module 'driver'",
    "MODULE_NOT_FOUND Cannot find module './build/driver'",
    "ERR_MODULE_NOT_FOUND Cannot find module 'nowhere/file.js'",
    "ERR_MODULE_NOT_FOUND Cannot find module 'elsewhere'",
    "found by its owner",
  ]);
});

test("an ES module that Node could not run fails here too", async () => {
  const lines = await printedBy({
    "main.mjs": `for (const name of ["./missing.mjs", "./folder.mjs", "./fine.mjs"])
      await import(name).then(() => console.log("loaded"), (error) => console.log(String(error)));`,
    "missing.mjs": 'import { late, absent } from "./lib.mjs"; console.log(late, absent);',
    "folder.mjs": "console.log(__dirname);",
    "fine.mjs":
      'import f, { late, sep, other } from "./lib.mjs"; export { late } from "./lib.mjs"; f(late, sep, other);',
    "lib.mjs": 'export let late; export * from "path"; export * as other from "fs"; export default () => {};',
  });
  expect(lines).toEqual([
    "SyntaxError: The requested module './lib.mjs' does not provide an export named 'absent'",
    "ReferenceError: __dirname is not defined in ES module scope. Use `import`, `createRequire` or `import.meta.dirname` instead.",
    "loaded",
  ]);
});

test("the folders of the program's own files exist and are writable", async () => {
  const lines = await printedBy({
    "todo/server.js":
      'require("./store/save.js"); require("library"); console.log(require("fs").readdirSync("/app").join());',
    "todo/store/save.js": `const fs = require("fs");
      fs.writeFileSync(__dirname + "/db.json", "saved");
      console.log(__dirname, fs.readFileSync("/app/todo/store/db.json", "utf8"));`,
    "node_modules/library/index.js": "exports.name = 1;",
  });
  expect(lines).toEqual(["/app/todo/store saved", "node_modules,todo"]);
});

test("a frame names the file of a package that runs, and the source of the program's own compiled file", async () => {
  const map = (source: string): string => JSON.stringify({ version: 3, sources: [source], mappings: "AAQA" });
  const lines = await printedBy({
    "main.js":
      'Error.stackTraceLimit = 30; require("earlier");\nrequire("mapped").call(require("./my dist/own.js").stack);',
    "my dist/own.js": "exports.stack = () => console.log(new Error().stack);\n//# sourceMappingURL=own.js.map",
    "my dist/own.js.map": map("../my src/own.ts"),
    "node_modules/earlier/index.js": 'require("./throws.js");',
    "node_modules/earlier/throws.js": "console.log(new Error().stack);",
    "node_modules/mapped/index.js": "exports.call = (f) => f();\n//# sourceMappingURL=index.js.map\n",
    "node_modules/mapped/index.js.map": map("src/index.ts"),
  });
  expect(lines.join("\n").match(/\/app\/[^)\n]*/g)).toEqual([
    "/app/node_modules/earlier/throws.js:1",
    "/app/node_modules/earlier/index.js:1",
    "/app/main.js:1",
    "/app/my src/own.ts:9",
    "/app/node_modules/mapped/index.js:1",
    "/app/main.js:2",
  ]);
});

test("crypto.subtle draws secret keys from the seed, and refuses what it cannot seed", async () => {
  const program = `const { subtle, webcrypto } = require("node:crypto");
    const hex = (bytes) => Buffer.from(bytes).toString("hex");
    (async () => {
      const key = await subtle.generateKey({ name: "AES-GCM", length: 128 }, true, ["encrypt"]);
      const iv = require("node:crypto").getRandomValues(webcrypto.getRandomValues(new Uint8Array(12)));
      console.log(hex(await subtle.encrypt({ name: "AES-GCM", iv }, key, iv)), crypto.randomUUID());
      for (const refused of [subtle.generateKey("ML-DSA-44", true, ["sign"]), subtle.encrypt("RSA-OAEP", key, iv)])
        await refused.catch((error) => console.log(error.message));
    })();`;
  const lines = await printedBy({ "main.js": program });
  expect(lines).toEqual([
    expect.stringMatching(/^[\da-f]{56} [\da-f-]{36}$/),
    expect.stringContaining("crypto.subtle.generateKey with ML-DSA-44 cannot run in a simulation"),
    expect.stringContaining("crypto.subtle.encrypt with RSA-OAEP cannot run in a simulation"),
  ]);
  expect(await printedBy({ "main.js": program })).toEqual(lines);
});

test("what a package does when the program awaits it has the line of that await", async () => {
  const entry = write({
    "main.js": 'setTimeout(async () => {\n  await require("lazy").query;\n}, 10);',
    "node_modules/lazy.js": "exports.query = { then: () => process.exit() };",
  });
  const main = guest(entry, { isScript: true });
  const sites = [];
  const n1 = (host) => main(Object.create(host, { exit: { value: () => sites.push(guestCallSite()()) } }));
  await simulate({ n1 }, (control) => control.run(100_000), { engine: { isTracingContents: true } });
  expect(sites[0]).toBe("main.js:2");
});

test("a stack is the same in a run that traces call sites", async () => {
  const entry = write({
    "main.js": `const deep = (n) => (n > 0 ? deep(n - 1) : console.log(new Error().stack));
      new (require("node:async_hooks").AsyncLocalStorage)().run(0, () => {});
      for (let n = 0; n < 10; n++)
        for (const later of [setImmediate, process.nextTick]) later(() => deep(n)), later(function named() { deep(n); });
      setInterval(() => {}, 1000);`,
  });
  const run = (isTracingContents) =>
    simulate({ n1: guest(entry) }, (control) => control.run(1_000), { engine: { isTracingContents } });
  const { lines } = await run(false);
  expect(lines.join()).not.toContain("runInAsyncScope");
  expect((await run(true)).lines).toEqual(lines);
});

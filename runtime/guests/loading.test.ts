/** Programs load as they do under Node. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { guestCallSite } from "../event-hooks.ts";
import { guest } from "./guest.ts";
import { simulate } from "./run.fixture.ts";

const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-loading-")));
afterAll(() => fs.rmSync(root, { recursive: true }));

/** Writes a project, and runs its first file for a moment. */
async function printedBy(files: { readonly [name: string]: string }, options = {}): Promise<readonly string[]> {
  const folder = fs.mkdtempSync(path.join(root, "project "));
  fs.mkdirSync(path.join(folder, "node_modules"));
  const [entry] = Object.keys(files);
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
    fs.writeFileSync(path.join(folder, name), name === entry ? `${text}\nsetInterval(() => {}, 1000);` : text);
  }
  return (await simulate({ n1: guest(path.join(folder, entry!), options) }, (control) => control.run(100_000))).lines;
}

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

test("the folders of the program's own files exist and are writable", async () => {
  const lines = await printedBy({
    "todo/server.js":
      'require("./store/save.js"); require("library"); console.log(require("fs").readdirSync("/app").join());',
    "todo/store/save.js": `const fs = require("fs");
      fs.writeFileSync(__dirname + "/db.json", "saved");
      console.log(__dirname, fs.readFileSync("/app/todo/store/db.json", "utf8"));`,
    "node_modules/library/index.js": "exports.name = 1;",
  });
  expect(lines).toEqual(["/app/todo/store saved", "todo"]);
});

test("a frame names the file of a package that runs, and the source of the program's own compiled file", async () => {
  const map = (source: string): string => JSON.stringify({ version: 3, sources: [source], mappings: "AAQA" });
  const lines = await printedBy({
    "main.js": 'require("earlier");\nrequire("mapped").call(require("./my dist/own.js").stack);',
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
      for (const refused of [subtle.generateKey("Ed25519", true, ["sign"]), subtle.sign({ name: "ecdsa" }, key, iv)])
        await refused.catch((error) => console.log(error.message));
    })();`;
  const lines = await printedBy({ "main.js": program });
  expect(lines).toEqual([
    expect.stringMatching(/^[\da-f]{56} [\da-f-]{36}$/),
    expect.stringContaining("crypto.subtle.generateKey with ED25519 cannot run in a simulation"),
    expect.stringContaining("crypto.subtle.sign with ECDSA cannot run in a simulation"),
  ]);
  expect(await printedBy({ "main.js": program })).toEqual(lines);
});

test("a readable file can be loaded by a computed path, unless it needs a module of the program", async () => {
  const files = {
    "main.js": `require("./state.js");
      const load = (name) => { try { return require(process.cwd() + name); } catch (error) { return error.message; } };
      const [first, again] = [load("/steps/1.js"), load("/steps/1.js")];
      console.log(first === again, first.folder, first.stack.split("\\n")[1].match(/\\/app[^)]*/)[0]);
      for (const name of ["/steps/2.js", "/hidden.js"]) console.log(load(name));`,
    "state.js": "exports.count = 0;",
    "hidden.js": "",
    "steps/1.js": "exports.folder = __dirname;\nexports.stack = new Error().stack;",
    "steps/2.js": 'require("../state.js").count++;',
  };
  expect(await printedBy(files, { files: ["./steps"] })).toEqual([
    "true /app/steps /app/steps/1.js:2",
    "/app/steps/2.js is loaded by a computed path, so Seedbed cannot let it share /app/state.js with the program.",
    "Cannot find module '/app/hidden.js'",
  ]);
});

test("what a package does when the program awaits it has the line of that await", async () => {
  const folder = fs.mkdtempSync(path.join(root, "lazy"));
  fs.mkdirSync(path.join(folder, "node_modules"));
  fs.writeFileSync(path.join(folder, "node_modules/lazy.js"), "exports.query = { then: () => process.exit() };");
  fs.writeFileSync(path.join(folder, "main.js"), 'setTimeout(async () => {\n  await require("lazy").query;\n}, 10);');
  const main = guest(path.join(folder, "main.js"), { isScript: true });
  const sites = [];
  const n1 = (host) => main(Object.create(host, { exit: { value: () => sites.push(guestCallSite()()) } }));
  await simulate({ n1 }, (control) => control.run(100_000), { engine: { isTracingContents: true } });
  expect(sites[0]).toBe("main.js:2");
});

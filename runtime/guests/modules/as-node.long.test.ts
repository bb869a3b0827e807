/** Each project prints the same as a guest as it does under Node. */
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { expect, test } from "vitest";
import { projects, runScript } from "../project.fixture.ts";

const write = projects();
const json = JSON.stringify;

const PROJECTS = {
  "computed paths, require.resolve and require.cache": {
    "main.js": `const name = ["lib", "..", "count"].join("/");
      const first = require("./" + name);
      console.log(first === require(__dirname + "/count.js"), require.resolve("./" + name), require.main === module);
      delete require.cache[require.resolve("./count")];
      console.log(first === require("./count"), global.loads, require("./lib"), require("./data").n);
      console.log(module.id, module.children.map((each) => each.id).join(), module.paths[0], module.loaded);
      console.log(require.resolve("./x", { paths: [__dirname + "/lib"] }), require("fs").readdirSync(__dirname + "/lib"));`,
    "count.js": "#!/usr/bin/env node\nglobal.loads = (global.loads ?? 0) + 1; if (this === exports) return; throw 1;",
    "data.json": '\uFEFF{ "n": 1 }',
    "lib/package.json": json({ main: "x" }),
    "lib/x.js": "module.exports = module.parent.filename;",
  },
  "a CommonJS cycle, and a module that throws": {
    "main.js": `console.log(require("./a"));
      for (const i of [1, 2]) try { require("./throws"); } catch (error) { console.log(error.message, global.tries); }`,
    "a.js": 'exports.early = 1; exports.b = require("./b"); exports.late = 2;',
    "b.js": 'module.exports = Object.keys(require("./a"));',
    "throws.js": 'global.tries = (global.tries ?? 0) + 1; throw new Error("no");',
  },
  "exports, imports and conditions": {
    "main.mjs": `import dual from "dual"; import own from "#own"; import self from "me/self"; import { createRequire } from "node:module";
      const require = createRequire(import.meta.url);
      console.log(dual, require("dual"), require("dual/parts/one"), own, self);
      try { require("dual/r.js"); } catch (error) { console.log(error.code); }
      console.log(import.meta.url.endsWith("/main.mjs"), import.meta.dirname, import.meta.resolve("dual").split("/").at(-1));`,
    "package.json": json({ name: "me", imports: { "#own": "./own.js" }, exports: { "./self": "./own.js" } }),
    "own.js": 'module.exports = "own";',
    "node_modules/dual/package.json": json({
      exports: { ".": { browser: "./no.js", import: "./i.mjs", require: "./r.js" }, "./parts/*": "./p/*.js" },
    }),
    "node_modules/dual/i.mjs": "export default typeof require + typeof __dirname;",
    "node_modules/dual/r.js": 'module.exports = "required";',
    "node_modules/dual/p/one.js": "module.exports = 1;",
  },
  "live bindings, re-exports and strict mode": {
    "main.mjs": `import { count, add, same } from "./all.mjs"; import * as all from "./all.mjs";
      add(); add();
      console.log(count, all.count, all.inner.count, same, Object.keys(all).sort().join(), (function () { return this; })());`,
    "all.mjs": 'export * from "./count.mjs"; export * as inner from "./count.mjs"; export const same = "outer";',
    "count.mjs":
      'export let count = 0, same = "inner"; export function add() { [count] = [count + 1]; same += 1; } export default 1;',
  },
  "a cycle of ES modules": {
    "main.mjs": 'import { a } from "./a.mjs"; console.log(a);',
    "a.mjs": `import { early } from "./early.mjs"; import { b, later } from "./b.mjs"; import { last } from "./last.mjs";
      export function hoisted() { return early + last(); } export const a = [b, "a"]; console.log(later());`,
    "b.mjs": 'import { hoisted, a } from "./a.mjs"; export const b = hoisted(); export const later = () => a;',
    "early.mjs": 'export const early = "early";',
    "last.mjs": 'export function last() { return "last"; } console.log("last runs");',
  },
  "top-level await in dependencies": {
    "main.mjs": `import { slow } from "./slow.mjs"; import "./sibling.mjs"; import "./waits.mjs"; console.log(slow);
      for (const i of [1, 2]) await import("./fails.mjs").catch((error) => console.log(error.message));
      console.log((await import("./slow.mjs")).slow, (await import("./sibling.mjs?again")).n);`,
    "slow.mjs": 'console.log("begins"); export const slow = await new Promise((done) => setTimeout(done, 5, "slow"));',
    "sibling.mjs": 'console.log("sibling"); export const n = 1;',
    "waits.mjs": 'import { slow } from "./slow.mjs"; console.log("waited", slow);',
    "fails.mjs": 'console.log("once"); await 1; throw new Error("failed");',
  },
  "CommonJS and ES modules together": {
    "main.cjs": `const { name, default: main, __esModule } = require("./es.js"); console.log(name, main, __esModule);
      try { require("./awaits.mjs"); } catch (error) { console.log(error.code); }
      const loaders = { import(file) { return import(file); }, made: Function("return (f) => import(f)")(), evaluated: (f) => eval("import(f)") };
      (async () => { for (const load of Object.values(loaders)) console.log((await load(__dirname + "/es.js")).name); })();`,
    "package.json": json({ type: "module" }),
    "es.js": `import compiled, { named } from "./compiled.cjs"; import data from "./data.json" with { type: "json" }; import "./umd.js";
      export const name = [named, compiled.default, data.n].join(); export default 2;`,
    "compiled.cjs": 'exports.__esModule = true; exports.named = "named"; exports.default = "default";',
    "data.json": '{ "n": 3 }',
    "umd.js": 'if (typeof module === "object") module.exports = 1; else console.log(typeof exports);',
    "awaits.mjs": "await 1;",
  },
  "a workspace with the links of pnpm": {
    "api/main.js": 'console.log(require("shared"), require("one") === require("shared").one, require.resolve("one"));',
    "api/package.json": "{}",
    "api/node_modules/shared": "-> ../../shared",
    "api/node_modules/one": "-> ../../node_modules/.pnpm/one@1/node_modules/one",
    "pnpm-workspace.yaml": "",
    "shared/index.js": 'module.exports = { at: __dirname, one: require("one") };',
    "shared/node_modules/one": "-> ../../node_modules/.pnpm/one@1/node_modules/one",
    "node_modules/.pnpm/one@1/node_modules/one/index.js": 'module.exports = [require("two")];',
    "node_modules/.pnpm/one@1/node_modules/two": "-> ../../two@2/node_modules/two",
    "node_modules/.pnpm/two@2/node_modules/two/index.js": "module.exports = 2;",
  },
  "hooks of the CommonJS loader": {
    "main.js": `const Module = require("module"), { _resolveFilename } = Module, { require: original } = Module.prototype;
      Module._resolveFilename = (name, ...rest) => _resolveFilename.call(Module, name.replace("@alias", __dirname), ...rest);
      Module.prototype.require = function (name) { console.log("requires", name); return original.call(this, name); };
      require.extensions[".txt"] = (module, file) => module._compile("exports.text = " + require("fs").readFileSync(file), file);
      console.log(require("@alias/note.txt"), Array.isArray(Module.globalPaths));`,
    "note.txt": "6 * 7",
  },
  "what tracers ask of the CommonJS loader": {
    "main.js": `const Module = require("module"), { _compile } = Module.prototype;
      Module.prototype._compile = function (text, file) { console.log(file); return _compile.call(this, text, file); };
      console.log(require("./data.json"), require("./data"), require("one"));
      for (const name of ["fs", "./data", "one", "one/part", "none", __dirname + "/data"]) {
        const paths = Module._resolveLookupPaths(name, module);
        console.log(paths?.[0], Module._findPath(name, paths));
      }`,
    "data.json": json({ a: 1, b: 2 }),
    "node_modules/one/package.json": json({ exports: { ".": "./main.js", "./part": "./lib/part.js" } }),
    "node_modules/one/main.js": "module.exports = 1;",
    "node_modules/one/lib/part.js": "",
  },
  "a module that the program has written": {
    "main.js": `const fs = require("fs"); fs.mkdirSync(__dirname + "/made");
      fs.writeFileSync(__dirname + "/made/new.js", 'module.exports = require("../old") + require("one");');
      console.log(require("./made/new"));`,
    "old.js": "module.exports = 1;",
    "node_modules/one/index.js": "module.exports = 1;",
  },
  "changes of the project's files": {
    "main.js": `const fs = require("fs"), list = (at) => fs.readdirSync(at).join(), read = (at) => fs.readFileSync(at, "utf8");
      const code = (act) => { try { act(); } catch (error) { return error.code; } };
      fs.appendFileSync("data/log", "+new"); fs.writeFileSync("data/deep/added", "1"); fs.unlinkSync("data/gone");
      console.log(read("data/log"), list("data"), list("data/deep"), fs.existsSync("data/gone"));
      console.log(code(() => fs.mkdirSync("views")), code(() => fs.rmdirSync("views")), code(() => fs.openSync("views/a", "wx")));
      fs.renameSync("views", "moved"); fs.rmSync("data", { recursive: true });
      console.log(list("moved"), read("moved/a"), fs.existsSync("views/a"), fs.existsSync("data"));`,
    "data/log": "old",
    "data/gone": "",
    "data/deep/kept": "",
    "views/a": "view",
  },
};

test.each(Object.entries(PROJECTS))("%s", async (_name, files) => {
  const [asGuest, asNode] = [write(files), write(files)];
  const cwd = path.join(asNode, ...Object.keys(files)[0].split("/").fill(".."));
  const expected = execFileSync(process.execPath, ["--no-warnings", asNode], { cwd, encoding: "utf8", env: {} });
  const flat = (text) => text.replace(/\s+/g, " ").trim();
  expect(flat((await runScript(asGuest)).lines.join("\n"))).toBe(flat(expected.replaceAll(cwd, "/app")));
});

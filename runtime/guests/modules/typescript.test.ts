/** TypeScript loads as if the project's compiler had run first. */
import { expect, test } from "vitest";
import { runWith } from "../../../tests/guests/settings.fixture.ts";
import { guest } from "../guest.ts";
import { projects, runScript } from "../project.fixture.ts";

const write = projects();
const config = (compilerOptions) => `// A comment\n${JSON.stringify({ compilerOptions })}`;

test("paths, baseUrl and the extensions of compiled files resolve to sources", async () => {
  const entry = write({
    "main.ts": `import { a } from "@/a"; import { b } from "src/b"; import { c } from "./src/c.js"; import redis from "redis";
      import type { Absent } from "nowhere"; console.log(a, b, c, redis, require.main === module);`,
    "tsconfig.json": '{ "extends": "./base.json" }',
    "base.json": config({ baseUrl: ".", paths: { "@/*": ["src/*"] } }),
    "src/a.ts": "export const a: number = 1;",
    "src/b/index.ts": "export enum b { two = 2 }",
    "src/c.ts": "export namespace c { export const n = 3; }",
    "redis/index.ts": 'export default "the directory";',
    "node_modules/redis/index.js": 'module.exports = "the package";',
  });
  expect((await runScript(entry)).lines).toEqual(["1 { '2': 'two', two: 2 } { n: 3 } the package true"]);
});

test("a project that compiles to CommonJS imports as compiled code does", async () => {
  const entry = write({
    "main.ts": `import * as callable from "callable"; import compiled from "compiled"; import old from "./old"; import plain from "./plain";
      console.log(callable(), compiled, old, plain, require("./lazy").default, __filename);`,
    "old.ts": 'import path = require("path"); export = path.sep;',
    "plain.ts": "const n: number = 4; module.exports = n;",
    "lazy.ts": "export default 5;",
    "node_modules/callable/index.js": "module.exports = () => 1;",
    "node_modules/compiled/index.js": "exports.__esModule = true; exports.default = 2;",
  });
  expect((await runScript(entry)).lines).toEqual(["1 2 / 4 5 /app/main.ts"]);
});

test("decorators get the metadata of imported classes and enumerations, also in a cycle", async () => {
  const entry = write({
    "main.ts": 'import "./reflect"; import "./user";',
    "reflect.ts": "Reflect.metadata = (key, type) => () => console.log([type].flat().map((each) => each.name).join());",
    "tsconfig.json": config({ experimentalDecorators: true, emitDecoratorMetadata: true }),
    "user.ts": `import { Post, Role, Shape, mark } from "./post";
      export class User { @mark post: Post; @mark role: Role; @mark shape: Shape; }`,
    "post.ts": `import { User } from "./user"; export const mark = () => {}; export enum Role { admin = "admin" }
      export interface Shape {} export class Post { @mark user: User; }`,
  });
  expect((await runScript(entry)).lines).toEqual(["Object", "Post", "String", "Object"]);
});

test("standard decorators and using work without a tsconfig.json, after the preloaded modules", async () => {
  const entry = write({
    "main.mts": `const twice = (method) => () => 2 * method(); class A { @twice n() { return 21; } }
      { using _ = { [Symbol.dispose]: () => console.log("disposed") }; console.log(new A().n(), globalThis.first); }`,
    "first.mjs": "globalThis.first = await 1;",
  });
  expect((await runScript(entry, { preload: ["tsx", "./first.mjs"] })).lines).toEqual(["42 1", "disposed"]);
});

test("a syntax error names its line: before the run if Node would not start, and otherwise when it loads", async () => {
  const broken = { "broken.ts": "const a: number = 1;\n\nconst b = ;" };
  expect(() => guest(write({ "main.mts": 'import "./broken";', ...broken }))).toThrow(
    "The guest main.mts cannot be loaded: Expression expected (broken.ts:3)",
  );
  const late = write({ "main.mts": 'import("./broken").catch((error) => console.log(String(error)));', ...broken });
  expect((await runScript(late)).lines).toEqual(["SyntaxError: Expression expected (/app/broken.ts:3)"]);
});

test("files that mix export with CommonJS import each other as the output of tsc does", async () => {
  const entry = write({
    "main.ts": `import Client, { count, Part } from "./index";
      const { log } = console; setInterval(() => {}, 60000);
      log(require("./index") === Client, new Part().owner() === Client, Client.early, count, require("./part").twice());`,
    "index.ts": `exports = module.exports = require("./client").default;
      export { default, count } from "./client"; export * from "./part";`,
    "client.ts": `import Emitter = require("events");
      import Absent = require("only-types");
      import { Part } from "./part";
      export let count: Absent = Number(Emitter === require("events"));
      class Client extends Emitter {}
      export default Client;
      Client.early = new Part().owner().name; count++;`,
    "part.ts": `import Client from "./client"; export class Part { owner() { return Client; } }
      export const once = () => 21; export const twice = () => 2 * exports.once();`,
  });
  expect((await runWith(entry)).prints.map(({ text }) => text)).toEqual(["true true Client 2 42"]);
});

test("a name from a CommonJS module stays current, also in a cycle", async () => {
  const entry = write({
    "main.ts": `import { connect, db } from "./old"; import { next, n } from "compiled"; connect(); next(); console.log(db, n);`,
    "old.js": `const { name } = require("./user"); exports.db = null; exports.prefix = () => "a";
      exports.connect = () => { exports.db = name(); };`,
    "user.ts": 'import { prefix } from "./old"; export const name = () => prefix() + "b";',
    "node_modules/compiled/index.js": "exports.__esModule = true; exports.n = 0; exports.next = () => exports.n++;",
  });
  expect((await runScript(entry)).lines).toEqual(["ab 1"]);
});

test("a stack names the line of a file with an import assignment", async () => {
  const main = 'import os = require("os");\ntype A = 1;\n\nexport const a = os;\nconsole.log(new Error().stack);';
  expect((await runScript(write({ "main.ts": main }))).lines.join()).toContain("/app/main.ts:5)");
});

test("loader hooks are skipped with a note", async () => {
  const entry = write({
    "main.mjs": `import { register } from "node:module"; setInterval(() => {}, 60000);
      const { port1, port2 } = new MessageChannel();
      register("tracer/hook.mjs", import.meta.url, { data: { addHookMessagePort: port2 }, transferList: [port2] });
      port1.on("message", console.log).postMessage(["http"]);`,
  });
  expect(await runWith(entry)).toMatchObject({
    prints: [{ text: "ack" }],
    result: {
      verdict: "held",
      happened: { limits: ['loader hooks (the hooks of module.register("tracer/hook.mjs") are skipped)'] },
    },
  });
});

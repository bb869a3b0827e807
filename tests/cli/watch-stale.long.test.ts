/** Whatever way a value takes into a test, `campaign --watch` fails once an edit has made it wrong. */
import { expect, test } from "vitest";
import { CHECKING, watching } from "./watching.ts";

const FLAGS = "--seeds 1 --base watch --workers 1 --corpus-runs 1 --no-shrink".split(" ");

const workloadWith = (participant) => `workload({
  calls: 6, participants: 1, faults: { participants: [] }, participant: ${participant},
  writes: { get: () => [] }, model: { initial: () => ({}), get: () => 1 },
})`;
/** The test holds if `value` is 1. */
const scenario = (
  head,
  participant = "() => ({ get: () => Number(value) })",
) => `import { workload } from "seedbed/workloads";
${head}
export const test = ${workloadWith(participant)};`;
const esm = (value) => `export const value = ${value};`;
const cjs = (value) => `exports.value = ${value};`;
const json = JSON.stringify;
const aliases = (target) =>
  json({ compilerOptions: { paths: { "@value": [target], "@first": ["../local/value", "../lib/1.mjs"] } } });
const PNPM = "node_modules/.pnpm";

/** Each case has a source of the value 1, and an edit that changes it. */
const IMPORTS = [
  {
    about: "a file that tsconfig.json extends",
    source: "@value",
    files: { "tsconfig.json": json({ extends: "./config/base.json" }), "config/base.json": aliases("../lib/1.mjs") },
    edit: ["config/base.json", aliases("../lib/0.mjs")],
  },
  { about: "a new file at an earlier alias", source: "@first", edit: ["local/value.ts", esm(0)] },
  {
    about: "a new file before a folder's index",
    source: "./deep/value",
    files: { "deep/value/index.ts": esm(1) },
    edit: ["deep/value.ts", esm(0)],
  },
  {
    about: "the imports of package.json",
    source: "#value",
    files: { "package.json": json({ imports: { "#value": "./lib/1.mjs" } }) },
    edit: ["package.json", json({ imports: { "#value": "./lib/0.mjs" } })],
  },
  {
    about: "the exports of a linked workspace",
    source: "@own/lib",
    files: { "lib/package.json": json({ exports: "./1.mjs" }), "node_modules/@own/lib": { link: "../../lib" } },
    edit: ["lib/package.json", json({ exports: "./0.mjs" })],
  },
  {
    about: "a source of a linked workspace",
    source: "linked/value.mjs",
    files: { "linked/package.json": "{}", "linked/value.mjs": esm(1), "node_modules/linked": { link: "../linked" } },
    edit: ["linked/value.mjs", esm(0)],
  },
  {
    about: "a link to a folder",
    source: "./current/value.mjs",
    files: { "a/value.mjs": esm(1), "b/value.mjs": esm(0), current: { link: "a" } },
    edit: ["current", { link: "b" }],
  },
  {
    about: "a link within pnpm's store",
    source: "outer",
    files: {
      "node_modules/outer": { link: ".pnpm/outer/node_modules/outer" },
      [`${PNPM}/outer/node_modules/outer/index.js`]: cjs('require("inner").value'),
      [`${PNPM}/outer/node_modules/inner`]: { link: "../../inner@1/node_modules/inner" },
      [`${PNPM}/inner@1/node_modules/inner/index.js`]: cjs(1),
      [`${PNPM}/inner@2/node_modules/inner/index.js`]: cjs(0),
    },
    edit: [`${PNPM}/outer/node_modules/inner`, { link: "../../inner@2/node_modules/inner" }],
  },
  {
    about: "an optional package that is installed",
    source: "host",
    files: { "node_modules/host/index.js": `${cjs(1)} try { ${cjs('require("plugin").value')} } catch {}` },
    edit: ["node_modules/plugin/index.js", cjs(0)],
  },
];

const DOTENV =
  'exports.load = (name) => { try { return (process.env[name] ??= require("fs").readFileSync(name, "utf8")); } catch { return 1; } };';

const READS = [
  {
    about: "a computed path",
    source: 'fs.readFileSync(at("data", "a"))',
    files: { "data/a": "1" },
    edit: ["data/a", "0"],
  },
  {
    about: "fs/promises",
    source: 'await readFile(new URL("data/b", import.meta.url))',
    files: { "data/b": "1" },
    edit: ["data/b", "0"],
  },
  {
    about: "a stream",
    source: 'await fs.createReadStream("data/c").toArray()',
    files: { "data/c": "1" },
    edit: ["data/c", "0"],
  },
  { about: "a folder", source: 'fs.readdirSync("folder").length', files: { "folder/a": "" }, edit: ["folder/b", ""] },
  {
    about: "a tree",
    source: 'fs.readdirSync("tree", { recursive: true }).length - 1',
    files: { "tree/in/a": "" },
    edit: ["tree/in/b", ""],
  },
  { about: "whether a file exists", source: '!fs.existsSync(at("data", "off"))', edit: ["data/off", ""] },
  {
    about: ".env through a package",
    source: 'load(".env")',
    files: { ".env": "1", "node_modules/env/index.js": DOTENV },
    edit: [".env", "0"],
  },
  { about: ".env before it exists", source: 'load(".env.local")', edit: [".env.local", "0"] },
  {
    about: ".env through Node",
    source: '(process.loadEnvFile(".env.node"), process.env.VALUE)',
    files: { ".env.node": "VALUE=1" },
    edit: [".env.node", "VALUE=0"],
  },
];

/** The cases share a watch, because each start costs seconds. After the first edit, `get` says how many have arrived. */
const getOf = (sources) => `const edits = [${sources}].filter((each) => Number(each) !== 1).length;
export const get = () => (edits === 0 ? 1 : \`after \${edits} edits\`);`;
const IMPORTER = `${IMPORTS.map(({ source }, i) => `import { value as v${i} } from "${source}";`).join("")}
${getOf(IMPORTS.map((_, i) => `v${i}`))}`;
const READER = `import fs from "node:fs"; import { readFile } from "node:fs/promises"; import { load } from "env";
const at = (...names) => [import.meta.dirname, ...names].join("/");
// What the test writes itself must start no round.
fs.appendFileSync("data/log", "."); fs.readFileSync("data/log");
${getOf(READS.map(({ source }) => source))}`;
const importing = (file) => scenario(`import { get } from "./${file}";`, "() => ({ get })");

test.each([
  ["the imports of a scenario", IMPORTS, { "test.mjs": importing("own.ts"), "own.ts": IMPORTER }],
  ["the imports of a guest", IMPORTS, { "test.mjs": scenario("", '"./own.ts"'), "own.ts": IMPORTER }],
  ["the data of a scenario", READS, { "test.mjs": importing("own.mjs"), "own.mjs": READER }],
])("the next round sees each change to %s", async (_, cases, own) => {
  const files = Object.assign({ "lib/1.mjs": esm(1), "lib/0.mjs": esm(0) }, own, ...cases.map((each) => each.files));
  const { until, edit, digests, freshDigests } = watching(files, ["test.mjs", ...FLAGS]);
  expect(await until()).toMatch(/^held: /m);
  for (const [i, each] of cases.entries()) {
    const printed = await edit(...each.edit, "\nfailed: ");
    expect(printed, each.about).toContain(`after ${i + 1} edits`);
    expect(printed.match(/^(?:unconfirmed|held|Changed|The result above)/gm), each.about).toEqual(["Changed"]);
  }
  await until();
  expect(digests()).toEqual(await freshDigests());
});

const REGISTRY = {
  "node_modules/models/index.js": `const all = {};
    exports.define = (name, value) => (all[name] ??= value);
    exports.defineOnce = (name, value) => { if (name in all) throw new Error("defined twice"); return (all[name] = value); };`,
};
const verdictsIn = (printed) => printed.match(/^(?:unconfirmed|held|failed|seedbed|The result above is stale)(?=:)/gm);
const STALE = "The result above is stale";

test.each([
  ["a package", (value) => scenario(`import { define } from "models"; const value = define("value", ${value});`)],
  ["process.env", (value) => scenario(`const value = (process.env.VALUE ??= "${value}");`)],
  [
    "globalThis, for the last seed of the second scenario",
    (value) => `${scenario(`const value = 1; const kept = (globalThis.kept ??= ${value});`)}
    export const zLast = ${workloadWith("(host) => { const isRare = host.random.between(0, 2) === 2; return { get: () => (isRare ? kept : 1) }; }").replace("calls:", 'name: "z-last", calls:')};`,
  ],
])("a round is repeated if a value survives in %s", async (_, text) => {
  const { until, edit } = watching({ ...REGISTRY, "test.mjs": text(1) }, ["test.mjs", ...FLAGS.with(1, "3")]);
  expect(verdictsIn(await until())).toEqual(["held"]);
  expect(verdictsIn(await edit("test.mjs", text(0)))).toEqual(["unconfirmed", STALE, "failed"]);
  const fixed = await edit("test.mjs", text(1));
  expect(verdictsIn(fixed)).toEqual(["held"]);
  expect(fixed).not.toContain(CHECKING);
});

test.each([
  ["define", "failed"],
  ["defineOnce", "seedbed"],
])("a fix that a package hides with %s() is found too", async (define, stale) => {
  const text = (value) => scenario(`import { ${define} } from "models"; const value = ${define}("value", ${value});`);
  const { until, edit } = watching({ ...REGISTRY, "test.mjs": text(0) }, ["test.mjs", ...FLAGS]);
  expect(verdictsIn(await until())).toEqual(["failed"]);
  expect(verdictsIn(await edit("test.mjs", text(1)))).toEqual([stale, STALE, "held"]);
});

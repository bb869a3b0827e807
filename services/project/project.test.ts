import * as fs from "node:fs";
import * as path from "node:path";
import * as fc from "fast-check";
import { quote } from "shell-quote";
import { expect, test } from "vitest";
import { temporaryFolder } from "../../tests/cli/seedbed.ts";
import { writeGenerated } from "../../cli/try/generated-files.ts";
import { pm2ApplicationsIn } from "./pm2.ts";
import { folderWith } from "./project.fixture.ts";
import { projectOf } from "./project.ts";
import { sweep } from "../../tests/sweep.ts";

const SOURCES = ["api.js", "jobs.js", "hook.js", "bin/www", "src/main.ts", "code/app.ts", "back/index.js"];
const FILES = {
  ...Object.fromEntries(SOURCES.map((file) => [file, ""])),
  "x.json": "{}",
  "tsconfig.json": '{ "compilerOptions": { "outDir": "target", "rootDir": "code", }, /* comment */ }',
  "back/package.json": { name: "@shop/back", scripts: { start: "node index.js" } },
  "front/package.json": { name: "front", scripts: { start: "vite", build: "node ../hook.js" } },
  "node_modules/fastify-cli/package.json": { bin: { fastify: "cli.js" } },
  "node_modules/fastify-cli/cli.js": "",
  "ecosystem.config.js": `module.exports = { apps: [{ script: "api.js", args: "-p 1", cwd: __dirname, // first
    env: { PORT: process.env.PORT || 1 }, env_live: { A: 'b' } }, { name: "j", script: "./jobs.js" }] };`,
};

/** Each program of the start script as one line. */
function started(start) {
  const scripts = { start, "run:api": "node api.js", "run:jobs": "A=1 node jobs.js", loop: "npm start" };
  const root = folderWith({ ...FILES, "package.json": { main: "jobs.js", workspaces: ["back", "fr*"], scripts } });
  const launches = projectOf([], root).launches;
  fs.rmSync(root, { recursive: true });
  return launches.map(({ variables, envFiles, preload, entry, argv }) =>
    [
      ...Object.entries(variables).map((pair) => pair.join("=")),
      ...envFiles.map((file) => `<${file}`),
      ...preload.map((file) => `+${file}`),
      ...[entry, ...argv],
    ]
      .join(" ")
      .replaceAll(`${root}/`, ""),
  );
}

test.each([
  ["A=1 node --env-file=.env -r dotenv/config ./bin/www", ["A=1 <.env bin/www"]],
  ["cross-env A='b c' node --env-file-if-exists .env.local api serve -v", ["A=b c <.env.local api.js serve -v"]],
  ["node -r ./hook --import tsx --import reflect-metadata api.js", ["+hook.js +reflect-metadata api.js"]],
  ["env-cmd -f a.env node api.js", ["<a.env api.js"]],
  ["dotenv -e a.env -e b.env -v A=1 -- node api.js", ["A=1 <b.env <a.env api.js"]],
  ["tsc && tsx watch --tsconfig x.json src/main.ts", ["src/main.ts"]],
  ["node hook.js && node --title x target/app.js > log 2>&1", ["code/app.ts"]],
  ["node api.js | node hook.js", ["api.js"]],
  ["node api.js & node jobs.js", ["api.js", "jobs.js"]],
  ["node api.js || true", ["api.js"]],
  ['concurrently -n a,b "node api.js" vite "npm:run:j*"', ["api.js", "A=1 jobs.js"]],
  ["run-p run:*", ["api.js", "A=1 jobs.js"]],
  ["npm run run:api -- --port 1", ["api.js --port 1"]],
  ["yarn run:api --port 1", ["api.js --port 1"]],
  ["npm run build -w front && npm run start -w back", ["back/index.js"]],
  ["pnpm --filter @shop/back start", ["back/index.js"]],
  ["yarn workspace @shop/back start", ["back/index.js"]],
  ["npm start --workspaces", ["back/index.js"]],
  ["cd back && npm start", ["back/index.js"]],
  ["nodemon --config x.json api.js --watch src -a", ["api.js -a"]],
  ["nodemon -e ts --exec 'ts-node -r tsconfig-paths/register' src/main.ts", ["src/main.ts"]],
  ["pm2 start ecosystem.config.js --env live --no-daemon", ["PORT=1 A=b api.js -p 1", "jobs.js"]],
  ["pm2-runtime api.js -i 2", ["api.js"]],
  ["nest start -b swc --watch", ["src/main.ts"]],
  ["fastify start -w -l info target/app.js", ["node_modules/fastify-cli/cli.js start -l info code/app.ts"]],
  ["node .", ["jobs.js"]],
  ["npm run loop", ["jobs.js"]],
])("%s starts %j", (script, programs) => {
  expect(started(script)).toEqual(programs);
});

test("quoted arguments reach the program unchanged", () => {
  const words = fc.array(fc.stringMatching(/^[ -#%-~]{1,8}$/), { maxLength: 4 });
  const holds = (argv) => void expect(started(`node api.js ${quote(argv)}`)).toEqual([["api.js", ...argv].join(" ")]);
  fc.assert(fc.property(words, holds), { seed: 1, numRuns: sweep(10, 40) });
});

test("any script yields programs or an error of usage", () => {
  const word = fc.constantFrom(
    ..."node nodemon pm2 npm run -w -x -- && | ( ' api.js $".split(" "),
    "${",
    "A=",
    "yarn",
    "conc",
  );
  const holds = (words) => {
    try {
      started(words.join(" "));
    } catch (error) {
      expect(error.message).toContain("is no shell command");
    }
  };
  fc.assert(fc.property(fc.array(word), holds), { seed: 1, numRuns: sweep(15, 60) });
});

test("the reader of pm2 files returns the strings of JSON, and ends on any text", () => {
  const word = fc.stringMatching(/^[ -~]{1,8}$/);
  const apps = fc.array(fc.record({ script: word, args: fc.array(word) }, { noNullPrototype: true }));
  const holds = (all, cut) => {
    const text = JSON.stringify({ apps: all });
    expect(pm2ApplicationsIn(text)).toEqual(all);
    pm2ApplicationsIn(text.slice(0, cut) + text.slice(cut + 3));
  };
  fc.assert(fc.property(apps, fc.nat(60), holds), { seed: 1 });
});

test.each(["\n  - 'apps/*'", ' ["libs/*", "apps/*"]'])(
  "a workspace without a start script starts its packages: %j",
  (list) => {
    const root = folderWith({
      "package.json": { scripts: { dev: "turbo dev" } },
      "pnpm-workspace.yaml": `packages:${list}\n`,
      "apps/api/package.json": { scripts: { dev: "tsx a.ts" } },
      "apps/api/a.ts": "",
      "apps/web/package.json": { scripts: { dev: "next dev" } },
    });
    expect(projectOf([], root).launches).toMatchObject([{ entry: path.join(root, "apps/api/a.ts") }]);
  },
);

test.each([
  [{ scripts: { start: "node dist/main.js" } }, ["src/main.ts", "dist/main.js"], ["src/main.ts"]],
  [{ main: "a.js", scripts: { worker: "node b" } }, ["a.js", "b.js"], ["a.js", "b.js"]],
  [{ main: "gone.js" }, ["src/index.ts"], ["src/index.ts"]],
])("the programs of %j", (manifest, files, expected) => {
  const root = folderWith({
    "package.json": `\ufeff${JSON.stringify(manifest)}`,
    ...Object.fromEntries(files.map((file) => [file, ""])),
  });
  expect(projectOf([], root).launches.map(({ entry }) => entry)).toEqual(expected.map((file) => path.join(root, file)));
});

test.each([
  ["{}", "Found no entry point"],
  ["{ nope", "package.json"],
])("the package.json %s is an error", (text, message) => {
  expect(() => projectOf([], folderWith({ "package.json": text }))).toThrow(message);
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

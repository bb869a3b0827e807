import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LAYERS, layerOf, runLayerOf, SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { SERVER_NAMES } from "../../servers/kinds.ts";
import { DECLARATIONS } from "../../systems/declarations.ts";
import { repository } from "../docs/pages.ts";
import { DERIVED } from "./derived.ts";
import { LISTS } from "./lists.ts";

const read = (name: string): string => fs.readFileSync(path.join(repository, name), "utf8");

test.each(Object.entries({ ...LISTS, ...DERIVED }))("%s is as npm run layers writes it", (name, update) => {
  expect(read(name)).toBe(update(read(name)));
});

test.each(Object.entries(LISTS))("npm run layers adds a missing folder to %s", (name, update) => {
  const lines = read(name).split("\n");
  const without = lines.filter((line) => !/\/(gateway|redis)\/|^ {2}(gateway|redis),$/.test(line));
  expect(without.length).toBe(lines.length - 2);
  expect(update(without.join("\n")).split("\n").sort()).toEqual(lines.sort());
});

test("a declaration imports no code, and says whether its system has a node folder and a guest", () => {
  const has = (file: string): boolean => fs.existsSync(path.join(repository, "systems", file));
  for (const { name, node } of DECLARATIONS) {
    expect(read(`systems/${name}/declaration.ts`)).not.toMatch(/\bimport\b(?! type )/);
    expect([name, has(`${name}/node`), has(`${name}/node/guest.ts`)]).toEqual([name, !!node, !!node?.hasGuest]);
  }
});

test("no layer may import one above it", () => {
  for (const [at, layer] of LAYERS.entries())
    for (const name of layer.imports) expect(LAYERS.slice(0, at)).toContain(layerOf(name));
});

const UNSEEDED = [
  "Math.random()",
  "Math.pow(2, 3)",
  "Math.log(2)",
  "Promise.race([])",
  '"a".localeCompare("b")',
  "2 ** 3",
];

test("the linter refuses nondeterminism in simulated code", () => {
  const planted = UNSEEDED.map((code, i) => ({
    file: `sim/planted-import-${i}.ts`,
    text: `export const value = ${code};`,
    message: code.includes("**") ? "** differs" : "RestrictedProperties",
  }));
  for (const { file, text } of planted) {
    onTestFinished(() => fs.rmSync(path.join(repository, file)));
    fs.writeFileSync(path.join(repository, file), text);
  }
  const words = ["lint", "--reporter=github", ...planted.map(({ file }) => file)];
  const lines = spawnSync("node_modules/.bin/biome", words, { cwd: repository, encoding: "utf8" }).stdout.split("\n");
  for (const { file, message } of planted)
    expect(lines.filter((line) => line.includes(file)).join(), file).toContain(message);
});

test("the episode engine names no database, and imports no kind's folder", () => {
  const names = [...SERVER_NAMES.filter((name) => name !== "http"), "sqlite", "pglite", "mariadb"];
  const named = new RegExp(`${names.join("|")}|/servers/(?!kit/)\\w+/`, "i");
  const lines = ["services/episodes", "checkers/states"]
    .flatMap((folder) =>
      fs.readdirSync(path.join(repository, folder), { recursive: true }).map((file) => `${folder}/${file}`),
    )
    .filter((file) => /(?<!\.test|\.fixture)\.ts$/.test(file))
    .flatMap((file) =>
      read(file)
        .split("\n")
        .map((line) => `${file}: ${line}`),
    );
  expect(lines.length).toBeGreaterThan(1_000);
  expect(lines.filter((line) => named.test(line))).toEqual([]);
});

test("only code that can change a run belongs to the layer of a run", () => {
  const files = ["runtime/guards/guards.ts", "runtime/guests/boot.ts", "scenarios/kv/kv.ts", "tla/runner/worker.ts"];
  expect(files.map((file) => runLayerOf(file)?.name)).toEqual(["runtime", "guests", "scenarios", undefined]);
  const others = ["scenarios/kv/bugs/index.ts", "scenarios/bugs.ts", "sim/a.test.ts", "sim/a.fixture.ts", "tests/a.ts"];
  expect(others.filter((file) => runLayerOf(file) !== undefined)).toEqual([]);
});

test("the files on the way of a run in ARCHITECTURE.md exist", () => {
  const [section] = /^## One run of .*?^## The layers/ms.exec(read("ARCHITECTURE.md"));
  const files = [...section.matchAll(/`([\w/-]+\.ts)`/g)].map(([, file]) => file);
  const whole = files.filter((file) => SOURCE_FOLDERS.includes(file.split("/")[0]));
  expect(whole.length).toBeGreaterThan(20);
  expect(whole.filter((file) => !fs.existsSync(path.join(repository, file)))).toEqual([]);
});

test("every top-level folder with source code is a layer, and ARCHITECTURE.md describes it", () => {
  const folders = fs
    .readdirSync(repository, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !/^\.|^(node_modules|dist|tests|docs)$/.test(entry.name))
    .filter(({ name }) =>
      fs.readdirSync(path.join(repository, name), { recursive: true }).some((file) => String(file).endsWith(".ts")),
    );
  expect(folders.map(({ name }) => name).sort()).toEqual([...SOURCE_FOLDERS].sort());
  const page = read("ARCHITECTURE.md");
  for (const folder of SOURCE_FOLDERS) expect(page).toMatch(new RegExp(`^- .${folder}/`, "m"));
});

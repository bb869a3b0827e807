/** ARCHITECTURE.md and the README of each source folder stay in step with the tree and the package. */
import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { expect, test } from "vitest";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";
import { folderPages, linksOf, pageNames, readPage, repository } from "./pages.ts";

/** The scenarios' page names files by the system of each section, and is no map of its folder. */
const MAPS = folderPages().filter((name) => name !== "scenarios/README.md");

const SOURCES = globSync(`{${SOURCE_FOLDERS.join(",")}}/**`, { cwd: repository, ignore: ["**/node_modules/**"] });

/** The code spans of a page that are source files or folders. */
function pathsIn(page: string): string[] {
  return [...readPage(page).matchAll(/`([\w/-]+(?:\/|\.(?:ts|mjs|tla)))`/g)].map(([, name]) => name!);
}

test.each(["ARCHITECTURE.md", ...MAPS])("every path in %s exists at the root or below the page's folder", (page) => {
  const folder = path.dirname(page);
  const below = SOURCES.filter((file) => file.startsWith(`${folder}/`));
  const exists = (name: string): boolean =>
    fs.existsSync(path.join(repository, name)) || below.some((file) => file.includes(`/${name}`));
  expect(pathsIn(page).length).toBeGreaterThan(5);
  expect(pathsIn(page).filter((name) => !exists(name))).toEqual([]);
});

test.each(["campaign", "cli", "explain", "explain/story", "run", "runtime", "runtime/guests", "services", "systems"])(
  "a README names every folder in %s/",
  (folder) => {
    const page = MAPS.find((name) => name === `${folder}/README.md`) ?? `${path.dirname(folder)}/README.md`;
    const named = pathsIn(page).map((name) => name.split("/")[0]);
    const inner = SOURCES.filter((file) => file.startsWith(`${folder}/`))
      .map((file) => file.slice(folder.length + 1).split("/"))
      .flatMap(([name, ...rest]) => (rest.length > 0 && name !== "fixtures" ? name : []));
    expect([...new Set(inner)].filter((name) => !named.includes(name))).toEqual([]);
  },
);

test("ARCHITECTURE.md or the README above links to each folder's README", () => {
  const isLinked = (name: string): boolean =>
    ["ARCHITECTURE.md", `${name.split("/")[0]}/README.md`].some((page) =>
      readPage(page).includes(`](${path.relative(path.dirname(page), name)})`),
    );
  expect(folderPages()).toContain("systems/raft/README.md");
  expect(folderPages().filter((name) => !isLinked(name))).toEqual([]);
});

test("the package has every page and every file that they link to, so that links work in an installation", () => {
  const { files } = JSON.parse(readPage("package.json"));
  const packed = globSync(files, { cwd: repository, ignore: ["**/node_modules/**", "dist/**"] });
  const linked = packed.filter((name) => name.endsWith(".md")).flatMap(linksOf);
  const isPacked = (target) => packed.some((name) => name === target || name.startsWith(path.join(target, "/")));
  expect(linked.length).toBeGreaterThan(1_000);
  expect([...new Set([...pageNames(), ...linked])].filter((target) => !isPacked(target))).toEqual([]);
});

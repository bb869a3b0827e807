import { execFileSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { afterEach, expect, test } from "vitest";
import { FACES, RECORD_FILES, ROOMS } from "../../runtime/rooms.ts";
import { repository } from "../docs/pages.ts";
import { RULES_FILE, rulesText } from "./rules.ts";

const read = (name: string): string => fs.readFileSync(path.join(repository, name), "utf8");
const planted: string[] = [];

afterEach(() => {
  for (const file of planted.splice(0)) fs.rmSync(file, { force: true });
});

/** What the linter says of a file that is written for this. One rule only: others would read the whole project. */
function lint(name: string, text: string): string {
  const file = path.join(repository, name);
  planted.push(file);
  fs.writeFileSync(file, text);
  try {
    return execFileSync(
      path.join(repository, "node_modules/.bin/biome"),
      ["lint", "--only=style/noRestrictedImports", name],
      {
        cwd: repository,
        encoding: "utf8",
        stdio: "pipe",
      },
    );
  } catch (error) {
    const { stdout, stderr } = error as { stdout: string; stderr: string };
    return stdout + stderr;
  }
}

test("the linter's rules are those of the list (npm run rooms writes them)", () => {
  expect(read(path.relative(repository, RULES_FILE))).toBe(rulesText());
});

test("no room may import what stands above it", () => {
  for (const [at, room] of ROOMS.entries())
    for (const name of room.imports)
      expect(ROOMS.slice(0, at).map((lower) => lower.name)).toContain(name.split("/")[0]);
});

test("an import against the list is refused by the linter", () => {
  const said = lint("sim/planted-import.ts", 'import { EXIT } from "../runtime/errors.ts";\nexport const x = EXIT;\n');
  expect(said).toContain("sim/ imports nothing of other rooms");
});

test("systems import nothing but types of checkers/: the files that they may import have no code", async () => {
  for (const file of RECORD_FILES) expect(Object.keys(await import(path.join(repository, file)))).toEqual([]);
  const said = lint(
    "systems/planted-import.ts",
    'import { RaftMonitor } from "../checkers/raft/monitor.ts";\nexport const x = RaftMonitor;\n',
  );
  expect(said).toContain("systems/ imports only sim/host.ts, checkers/raft/record.ts");
});

test("every folder with production code is a room, and every room is a folder with a line in ARCHITECTURE.md", () => {
  const folders = fs
    .readdirSync(repository, { withFileTypes: true })
    .filter((entry) => entry.isDirectory() && !/^\.|^(node_modules|dist|tests|bench)$/.test(entry.name))
    .filter(({ name }) =>
      fs.readdirSync(path.join(repository, name), { recursive: true }).some((file) => String(file).endsWith(".ts")),
    );
  expect(folders.map(({ name }) => name).sort()).toEqual(ROOMS.map(({ name }) => name).sort());
  const page = read("ARCHITECTURE.md");
  for (const { name } of ROOMS) expect(page).toContain(`| \`${name}/\` |`);
});

test("the package exports the faces", () => {
  const { exports } = JSON.parse(read("package.json")) as { exports: { [name: string]: { default?: string } } };
  const faces = Object.entries(FACES).map(([specifier, folder]) => [
    specifier.replace(/^seedbed/, "."),
    `./${path.posix.join("dist", folder, "index.js")}`,
  ]);
  expect(
    Object.entries(exports)
      .filter(([name]) => name !== "./package.json")
      .map(([name, { default: file }]) => [name, file]),
  ).toEqual(faces);
});

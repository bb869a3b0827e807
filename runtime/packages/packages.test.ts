import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { findDashboardPackages } from "../../cli/report/dashboard/packages.ts";
import { LISTED } from "../../scenarios/index.ts";
import { isOptionalPackage, PROGRAMS_FOLDER } from "./package-table.ts";
import { findPackage, isSupported } from "./packages.ts";
import { toolRoot } from "../sources/version.ts";

const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-packages-")));
afterAll(() => fs.rmSync(root, { recursive: true }));

function project(versions: { readonly [name: string]: string }, fields: object = {}): string {
  const folder = fs.mkdtempSync(path.join(root, "project-"));
  for (const [name, version] of Object.entries(versions)) {
    fs.mkdirSync(path.join(folder, "node_modules", name), { recursive: true });
    fs.writeFileSync(path.join(folder, "node_modules", name, "package.json"), JSON.stringify({ version, ...fields }));
  }
  return folder;
}

function manifest(folder: string): { readonly [field: string]: { readonly [name: string]: string } } {
  return JSON.parse(fs.readFileSync(path.join(toolRoot(), folder, "package.json"), "utf8"));
}

test.each([
  ["3.9.0", false],
  ["3.20.0", true],
  ["3.100.1", true],
  ["5.0.0-beta.1", true],
  ["6.0.0-rc.1", false],
  ["10.0.0", false],
  ["latest", false],
])("versions are compared by number: fast-check %s is supported: %s", (version, expected) => {
  expect(isSupported("fast-check", version)).toBe(expected);
});

test("an alias comes first, and an unsupported copy is passed over unless it must be shared", () => {
  expect(findPackage("bullmq", [project({ bullmq: "5.1.0", "seedbed-bullmq": "6.1.0" })])?.version).toBe("6.1.0");
  const bases = [project({ bullmq: "4.0.0", vitest: "2.0.0" }), project({ bullmq: "6.0.0", vitest: "4.0.0" })];
  expect(findPackage("bullmq", bases)?.version).toBe("6.0.0");
  expect(findPackage("vitest", bases)).toBeNull();
});

test("the entry is the file that import loads", () => {
  const exports = { ".": { require: "./a.cjs", import: { types: "./a.d.ts", default: "./a.mjs" } } };
  const { entry } = findPackage("vitest", [project({ vitest: "4.0.0" }, { main: "a.cjs", exports })])!;
  expect(path.basename(entry)).toBe("a.mjs");
});

test.each([
  [{}, "--save-dev ink@6 react@19"],
  [{ react: "18.3.1" }, "--save-dev ink@5"],
  [{ react: "19.0.0" }, "--save-dev ink@6"],
  [{ react: "18.3.1", ink: "6.0.0" }, "--prefix .seedbed/packages ink@6 react@19"],
  [{ react: "18.3.1", ink: "4.4.1" }, "--prefix .seedbed/packages ink@6 react@19"],
])("the dashboard's install command keeps the project's React: %j", (versions, command) => {
  expect(() => findDashboardPackages([project(versions)])).toThrow(new RegExp(`${command}$`));
});

test("no peer dependency constrains an application", () => {
  expect(manifest(".")).not.toHaveProperty("peerDependencies");
});

test("the table supports the versions that a clone installs, and has the packages of every guest scenario", () => {
  const needed = LISTED.flatMap(({ packages = [] }) => packages);
  expect(needed.filter((name) => !isOptionalPackage(name))).toEqual([]);
  for (const folder of [PROGRAMS_FOLDER, "servers/postgres/emulator"]) {
    for (const [name, version] of Object.entries(manifest(folder)["dependencies"]!)) {
      expect(needed).toContain(name);
      expect(isOptionalPackage(name) && isSupported(name, version), name).toBe(true);
    }
  }
});

/** The published clients of LevelDB and IndexedDB, as guests. */
import { execFileSync } from "node:child_process";
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { projects, runScript } from "../../runtime/guests/project.fixture.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import { guest } from "../../servers/index.ts";
import { install } from "./install.fixture.ts";

const FOLDER = path.join(import.meta.dirname, "storage");
const write = projects();

beforeAll(() => install("tests/guests/storage"));

test.each(["classic-level", "leveldown"])("%s prints what it prints with its add-on", async (name) => {
  const entry = path.join(FOLDER, "level.cjs");
  const cwd = path.dirname(write({ empty: "" }));
  const real = execFileSync(process.execPath, [entry, name, "data"], { cwd, encoding: "utf8" }).trimEnd().split("\n");
  expect(real).toHaveLength(201);
  expect((await runScript(entry, { argv: [name, "data"] })).lines).toEqual(real);
});

test("Dexie, idb and y-indexeddb find their data after a kill, and the run is deterministic", async () => {
  const run = () =>
    simulate({ c1: guest(path.join(FOLDER, "browser.mjs"), { isBrowser: true }) }, async (control) => {
      await control.run(1_000_000);
      control.restart("c1");
      await control.run(2_000_000);
    });
  const first = await run();
  expect(first.lines).toEqual(["[ -1, 0 ] 1 y", "[ -1, 0, 2 ] 2 yy"]);
  expect(await run()).toEqual(first);
});

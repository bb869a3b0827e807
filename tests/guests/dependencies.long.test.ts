/** The published clients of SQLite, as guests. */
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, test } from "vitest";
import { guest } from "../../servers/index.ts";
import { simulate } from "../../runtime/guests/run.fixture.ts";
import { install } from "./install.fixture.ts";

const FOLDER = path.join(import.meta.dirname, "dependencies");

beforeAll(() => install("tests/guests/dependencies"));

test("better-sqlite3 is defensive unless unsafeMode is on", async () => {
  const script = guest(path.join(FOLDER, "defensive.cjs"), { isScript: true });
  const program = (host) => (host.boot.incarnation === 1 ? script(host) : undefined);
  expect((await simulate({ n1: program }, (control) => control.run(1_000_000))).lines).toEqual(["delete", "off"]);
});

test.each(["better-sqlite3", "sqlite3", "node-sqlite"])("%s prints what its native code prints", async (name) => {
  const script = guest(path.join(FOLDER, `${name}.cjs`), { isScript: true });
  const program = (host) => (host.boot.incarnation === 1 ? script(host) : undefined);
  const { lines } = await simulate({ n1: program }, (control) => control.run(10_000_000));
  expect(lines).toEqual(
    fs
      .readFileSync(path.join(FOLDER, `${name}.txt`), "utf8")
      .trimEnd()
      .split("\n"),
  );
});

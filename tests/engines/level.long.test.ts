import { execFile } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { beforeAll, expect, inject, test } from "vitest";
import "../cli/compiled.ts";
import { install } from "../guests/install.fixture.ts";
import { freshDirectory, SMALL } from "./engines.fixture.ts";

/** The suite creates hundreds of databases and tests no durability, so it need not wait for a disk. */
const MEMORY = fs.existsSync("/dev/shm") ? "/dev/shm" : undefined;

beforeAll(() => install("tests/engines"));

test.each([
  ["LsmLevel", SMALL.lsm],
  ["BlinkLevel", SMALL.blink],
])("%s passes the test suite of abstract-level", async (name, options) => {
  const module = path.resolve(inject("compiledMain"), "../../systems/storage/level/index.js");
  const words = [
    path.join(import.meta.dirname, "level-suite.fixture.cjs"),
    module,
    name,
    freshDirectory(MEMORY),
    JSON.stringify(options),
  ];
  const output = await new Promise<string>((resolve) =>
    execFile(process.execPath, words, { maxBuffer: 1 << 26 }, (_error, stdout, stderr) => resolve(stdout + stderr)),
  );
  expect(output.match(/^not ok.*/gm)).toBeNull();
  expect(Number(/^# pass +(\d+)\n\n# ok$/m.exec(output)?.[1]), output.slice(-2_000)).toBeGreaterThan(3_000);
});

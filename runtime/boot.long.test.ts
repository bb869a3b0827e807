import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { EXIT } from "./command/errors.ts";

test("a clone without node_modules says to run npm ci", () => {
  const clone = fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-clone-"));
  onTestFinished(() => fs.rmSync(clone, { recursive: true }));
  fs.mkdirSync(path.join(clone, ".git"));
  for (const name of ["boot.mjs", "loader"])
    fs.cpSync(path.join(import.meta.dirname, name), path.join(clone, "runtime", name), { recursive: true });
  const { status, stderr } = spawnSync(process.execPath, ["runtime/boot.mjs", "cli/main.ts"], { cwd: clone });
  expect([status, String(stderr)]).toEqual([EXIT.usage, expect.stringMatching(/^seedbed: .* Run npm ci in .*\n$/)]);
});

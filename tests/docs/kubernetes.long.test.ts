import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { temporaryFolder } from "../cli/seedbed.ts";
import { blocksOf, readPage, repository } from "./pages.ts";

function typeErrorsOf(manifest: string): string {
  const cwd = temporaryFolder();
  fs.symlinkSync(path.join(repository, "node_modules"), path.join(cwd, "node_modules"));
  const json = execFileSync("node_modules/.bin/yaml", ["--json", "--single"], { cwd, input: manifest });
  const source = `export const job: import("kubernetes-types/batch/v1").Job = ${json};`;
  fs.writeFileSync(path.join(cwd, "job.ts"), source);
  return spawnSync("node_modules/.bin/tsc", ["--noEmit", "--strict", "job.ts"], { cwd, encoding: "utf8" }).stdout;
}

test("the manifest of docs/reference/store.md is a Job of Kubernetes", () => {
  const { text } = blocksOf(readPage("docs/reference/store.md")).find(({ info }) => info === "yaml")!;
  expect(typeErrorsOf(text)).toBe("");
  expect(typeErrorsOf(text.replace("mountPath", "mountPoint"))).toContain("mountPoint");
});

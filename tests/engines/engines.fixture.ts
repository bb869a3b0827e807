/** Both engines on the real disk, in temporary directories that the current test removes. */
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { onTestFinished } from "vitest";

export const ENGINES = ["lsm", "blink"] as const;

/** Limits at which a few hundred entries reach every level of the structure. */
export const SMALL = {
  lsm: { memtableBytes: 8_192, blockBytes: 256, tableBytes: 8_192, level1Bytes: 32_768, cacheBytes: 16_384 },
  blink: { pageBytes: 512, segmentBytes: 16_384, bufferBytes: 2_048, cacheBytes: 16_384 },
};

export function freshDirectory(parent: string = os.tmpdir()): string {
  const folder = fs.mkdtempSync(path.join(parent, "seedbed-store-"));
  onTestFinished(() => fs.rmSync(folder, { recursive: true, force: true }));
  return path.join(folder, "data");
}

export function filesIn(directory: string): string[] {
  return fs
    .readdirSync(directory, { recursive: true, encoding: "utf8" })
    .map((name) => path.join(directory, name))
    .filter((file) => fs.statSync(file).isFile())
    .sort();
}

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test } from "vitest";
import { findFiles, readSources } from "./files.ts";

const folder = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-mutation-")));
afterAll(() => fs.rmSync(folder, { recursive: true }));
const NAMES = "a.ts a.test.ts a.d.ts notes.md [id].js deep/b.cjs fixtures/c.ts node_modules/p/index.js".split(" ");
for (const name of NAMES) {
  fs.mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
  fs.writeFileSync(path.join(folder, name), Buffer.from("// \xe9\r\n1;", "latin1"));
}
fs.symlinkSync("a.ts", path.join(folder, "link.ts"));

async function found(...patterns: string[]): Promise<string[]> {
  const files = await findFiles(patterns.map((pattern) => pattern.replace(/^!?/, `$&${folder}/`)));
  return files.map((file) => path.relative(folder, file));
}

test("globs select source files, each once, and an exact name selects a test too", async () => {
  expect(await found("**")).toEqual(["[id].js", "a.ts", "deep/b.cjs"]);
  expect(await found("**", "!deep", "!*.js")).toEqual(["a.ts"]);
  expect(await found("deep", "[id].js", "a.test.ts")).toEqual(["[id].js", "a.test.ts", "deep/b.cjs"]);
  expect(await found("node_modules/p")).toEqual(["node_modules/p/index.js"]);
});

test("every glob must select a file", async () => {
  for (const patterns of [["a.ts", "lib/**"], ["notes.md"], ["a.ts", "!a.*"]])
    await expect(found(...patterns)).rejects.toThrow("matches no JavaScript or TypeScript file");
  await expect(found("!a.ts")).rejects.toThrow("--files is missing");
});

test("a byte that is not UTF-8 is read as Node reads it", () => {
  expect([...readSources([path.join(folder, "a.ts")]).values()]).toEqual(["// \uFFFD\n1;"]);
});

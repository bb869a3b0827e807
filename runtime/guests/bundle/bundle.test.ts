import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import type { Bundle } from "./bundle.ts";

const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-bundle-")));
afterAll(() => fs.rmSync(root, { recursive: true }));

function write(name: string, text: string): void {
  fs.mkdirSync(path.dirname(path.join(root, name)), { recursive: true });
  fs.writeFileSync(path.join(root, name), text);
}

/** As a new process would get it: through the cache on disk. */
async function bundle(name: string): Promise<Bundle> {
  vi.resetModules();
  return (await import("./bundle.ts")).bundleOf(path.join(root, name));
}

test("a program in node_modules keeps that part of its path, and is bundled again when a package is relinked", async () => {
  write("node_modules/service/main.js", 'console.log(require("library"));');
  const link = path.join(root, "node_modules/library");
  for (const version of ["first", "second"]) {
    write(`node_modules/.store/${version}/index.js`, `module.exports = "${version} version";`);
    fs.rmSync(link, { force: true });
    fs.symlinkSync(`.store/${version}`, link);
    const { name, code } = await bundle("node_modules/service/main.js");
    expect(name).toBe("/app/node_modules/service/main.js");
    expect(code).toContain(`${version} version`);
  }
});

test("a program is bundled again when a file that it lacked has been written", async () => {
  write("lacking.js", 'exports.load = () => require("./later");');
  await bundle("lacking.js");
  write("later.js", 'exports.text = "written later";');
  expect((await bundle("lacking.js")).code).toContain("written later");
});

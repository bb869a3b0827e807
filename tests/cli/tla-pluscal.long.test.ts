/** PlusCal through the command line: files as people save them, limits, and outdated translations. */
import * as fs from "node:fs";
import * as path from "node:path";
import { expect, test } from "vitest";
import { editTextFile } from "../../cli/edit-text-file.ts";
import { moduleWith, translated } from "../../tla/pluscal/pluscal.fixture.ts";
import { findModule } from "../../tla/runner/model-files.ts";
import { seedbed, temporaryFolder } from "./seedbed.ts";

const cwd = temporaryFolder();
const file = path.join(cwd, "M.tla");
const tla = (...words: string[]) => seedbed(["tla", ...words], { cwd });
const TEXT = moduleWith("{ variable x = 0; { a: x := 1 } }", "Small == x < 2 \\* caf\u00e9");
fs.writeFileSync(path.join(cwd, "M.cfg"), "SPECIFICATION Spec INVARIANT Small");

test("an algorithm is checked without, with and against its translation", async () => {
  fs.writeFileSync(file, TEXT);
  expect((await tla("check", "M")).stdout).toMatch(/^held.*translated in memory/s);
  expect([(await tla("translate", "M", "--check")).code, fs.readFileSync(file, "utf8")]).toEqual([1, TEXT]);
  expect([(await tla("translate", "M")).code, (await tla("translate", "M", "--check")).code]).toEqual([0, 0]);
  fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace("x := 1", "x := 2"));
  expect(JSON.parse((await tla("check", "M", "--json")).stdout)).toMatchObject({
    verdict: "held",
    warnings: [expect.stringContaining("is out of date")],
    pluscal: [{ module: "M", translation: "stale" }],
  });
  await tla("translate", "M");
  expect((await tla("check", "M")).stdout).toMatch(/State 2: a, line 3 of module M.*x := 2.*failed/s);
});

test("an error that an outdated translation causes comes with the warning", async () => {
  fs.writeFileSync(file, translated(TEXT).replace("x = 0;", "x = 0, y = 0;").replace("x < 2", "y < 2"));
  expect((await tla("check", "M")).stderr).toMatch(/unknown name y.*warning: .* is out of date/s);
});

test.each<[string, (text: string) => Buffer]>([
  ["a BOM and CRLF", (text) => Buffer.from(`\uFEFF${text.replaceAll("\n", "\r\n")}`)],
  ["mixed line endings", (text) => Buffer.from(text.replace("TLC\n", "TLC\r\n").trimEnd())],
  ["Latin-1 and CR", (text) => Buffer.from(text.replaceAll("\n", "\r"), "latin1")],
  ["UTF-16LE", (text) => Buffer.from(`\uFEFF${text}`, "utf16le")],
  ["UTF-16BE", (text) => Buffer.from(`\uFEFF${text}`, "utf16le").swap16()],
])("a file keeps %s, its mode and its symlink", (name, encode) => {
  const link = path.join(cwd, `${name}.tla`);
  fs.writeFileSync(file, encode(TEXT));
  fs.chmodSync(file, 0o666);
  fs.symlinkSync(file, link);
  const { text } = findModule(link);
  editTextFile(link, text, translated(text));
  expect(fs.readFileSync(file)).toEqual(encode(translated(TEXT)));
  expect([fs.statSync(file).mode & 0o777, fs.lstatSync(link).isSymbolicLink()]).toEqual([0o666, true]);
});

const DOUBLING = Array.from({ length: 40 }, (_, i) => `macro m${i + 1}(v) { m${i}(v + v) }`).join(" ");

test.each([
  ["nested too deep", `{ { ${"if (TRUE) ".repeat(5_000)} skip } }`],
  ["the macros expand to more than", `{ macro m0(v) { print v } ${DOUBLING} { m40(1) } }`],
])("beyond a limit, the file is unchanged: %s", async (message, algorithm) => {
  fs.writeFileSync(file, moduleWith(algorithm));
  for (const command of ["check", "translate"])
    expect(await tla(command, "M")).toMatchObject({ code: 64, stderr: expect.stringContaining(message) });
  expect(fs.readFileSync(file, "utf8")).toBe(moduleWith(algorithm));
});

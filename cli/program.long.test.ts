import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import yargs from "yargs";
import { withSubcommands } from "../runtime/command/definition.ts";
import { HELP } from "./definitions/help.ts";
import { DEFINITIONS } from "./definitions/index.ts";
import { main } from "./program.ts";

afterEach(() => vi.restoreAllMocks());

async function printed(...words: string[]): Promise<string> {
  const log = vi.spyOn(console, "log").mockImplementation(() => {});
  log.mockClear();
  expect(await main(words)).toBe(0);
  return log.mock.calls.join("\n");
}

test("the help lists every command once, in groups, within 80 columns", async () => {
  const help = await printed("--help");
  const inFull = [...help.matchAll(/^ {2}seedbed (\S+) +\w/gm)].map(([, name]) => name);
  const byName = [...help.matchAll(/^ {2}[A-Z].* {2}(.+)$/gm)].flatMap(([, names]) => names.split(", "));
  expect(inFull).toHaveLength(8);
  expect([...inFull, ...byName]).toEqual(DEFINITIONS.map(({ name }) => name));
  expect(help.split("\n").filter((line) => line.length > 80)).toEqual([]);
  expect(await printed("--no-color", "-h")).toBe(help);
});

// program.ts replaces an internal method of yargs for this, which another version may rename or no longer call.
test("a command that runs does not lay out its help", async () => {
  // yargs reads this only while it lays out a help text.
  const layout = vi.spyOn(Object.getPrototypeOf(yargs()), "getDeprecatedOptions");
  vi.spyOn(process.stdout, "write").mockReturnValue(true);
  await printed("corpus", "list");
  expect(layout).not.toHaveBeenCalled();
  await printed("corpus", "list", "--help");
  expect(layout).toHaveBeenCalled();
});

test("the help of a command has its summary, also after a global flag", async () => {
  const help = await printed("--no-color", "corpus", "add", "--help");
  expect(help).toMatch(/^seedbed corpus add <repros\.\.>\n\nsave failures in corpus/);
});

test("the help of a main command has examples, groups of flags and a page", async () => {
  const help = await printed("campaign", "--help");
  expect(help).toMatch(
    /^seedbed campaign \[scenarios\.\.\]\n\nrun scenarios .*\n\nExamples:\n# .*\nseedbed campaign kv/,
  );
  expect(help).toMatch(/\nCommon options:\n {6}--seeds /);
  expect(help).toMatch(/\nManual: docs\/reference\/cli\.md$/);
});

test.each(Object.entries(HELP))("the help of %s names only its own flags, and a page that exists", (name, help) => {
  const flags = withSubcommands(DEFINITIONS.find((it) => it.name === name)).flatMap((it) =>
    Object.keys(it.flags ?? {}),
  );
  const grouped = Object.values(help.groups ?? {}).flatMap((names) => names.split(" "));
  const shown = Object.keys(help.examples).flatMap((line) =>
    [...line.matchAll(/ --([a-z-]+)/g)].map(([, flag]) => flag),
  );
  expect([...grouped, ...shown].filter((flag) => !flags.includes(flag))).toEqual([]);
  expect(new Set(grouped).size).toBe(grouped.length);
  expect(fs.existsSync(new URL(`../docs/${help.page}`, import.meta.url))).toBe(true);
});

test("shell completion offers commands, subcommands and flags", async () => {
  expect(await printed("--get-yargs-completions", "seedbed", "")).toMatch(/^campaign\b/m);
  expect(await printed("--get-yargs-completions", "seedbed", "tla", "")).toMatch(/^cross-check\b/m);
  expect(await printed("--get-yargs-completions", "seedbed", "merge", "--")).toMatch(/^--partial\b/m);
});

test("no positional argument can be given as a flag", async () => {
  const lines = DEFINITIONS.flatMap((top) =>
    withSubcommands(top).flatMap((command) =>
      Object.keys(command.positionals ?? {}).map((name) => [...new Set([top.name, command.name]), "a", `--${name}=b`]),
    ),
  );
  expect(lines).toContainEqual(["tla", "check", "a", "--spec=b"]);
  for (const words of lines) await expect(main(words)).rejects.toThrow(`Unknown argument: ${words.at(-1)}.`);
});

test.each([
  ["campaign", "--no-shrnk", "shrink"],
  ["try", "--replica", "replicas"],
])("%s %s suggests the flag that was meant", async (command, flag, meant) => {
  await expect(main([command, "x", flag])).rejects.toThrow(`Did you mean --${meant}?`);
});

test("report without a target takes the latest campaign", async () => {
  const root = fs.realpathSync(fs.mkdtempSync(path.join(os.tmpdir(), "seedbed-latest-")));
  const before = process.cwd();
  onTestFinished(() => {
    process.chdir(before);
    fs.rmSync(root, { recursive: true });
  });
  process.chdir(root);
  await expect(main(["report"])).rejects.toThrow("no campaign was found in .seedbed/runs");

  const folder = path.join(".seedbed", "runs", "one");
  fs.cpSync(new URL("../tests/compatibility/fixtures/5faf6ad/store", import.meta.url), folder, { recursive: true });
  fs.symlinkSync("one", path.join(".seedbed", "runs", "latest"));
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  expect(await main(["report"])).toBe(0);
  expect(write.mock.calls.join("")).toContain(path.join(folder, "report.html"));
  expect(fs.existsSync(path.join(folder, "report.html"))).toBe(true);
});

/**
 * The pages for people, cut into fenced blocks. The convention: a block `sh` holds commands that a test executes, `sh
 * long` commands that take too long for that; `# exit N` behind a command is what it must exit with (0 without). A
 * block `ts <name>` is a file.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { globSync } from "tinyglobby";
import { SOURCE_FOLDERS } from "../../runtime/sources/layers.ts";

export const repository: string = path.resolve(import.meta.dirname, "../..");

/** "Write a test". Tools find the Agent Skills of an npm package as skills/NAME/SKILL.md. */
export const SKILL: string = "skills/seedbed/SKILL.md";

export type Block = { readonly info: string; readonly text: string; readonly line: number };

export type Command = { readonly words: readonly string[]; readonly exitCode: number; readonly line: number };

/** The README of each source folder that has one, relative to the repository. */
export function folderPages(): string[] {
  const patterns = SOURCE_FOLDERS.map((folder) => `${folder}/{,*/}README.md`);
  return globSync(patterns, { cwd: repository }).sort();
}

/** The manual's pages on the other systems, which are kept next to their code. */
export function systemPages(): string[] {
  return globSync("systems/*/docs/*.md", { cwd: repository }).sort();
}

/** The pages at the root (README.md, ARCHITECTURE.md, …) and in the folders below, relative to the repository. */
export function pageNames(): string[] {
  const pagesIn = (folder: string): string[] =>
    fs
      .readdirSync(path.join(repository, folder), { encoding: "utf8", recursive: folder === "docs" })
      .filter((name) => name.endsWith(".md"))
      .sort();
  const pages = [".", "docs", "examples", "tests", "tests/bench", "tests/bench/reports", path.dirname(SKILL)].flatMap(
    (folder) => pagesIn(folder).map((name) => path.join(folder, name)),
  );
  return [...pages, ...systemPages(), ...folderPages()];
}

/** The files and folders that a page links to, relative to the repository. Calls of Go generics resemble links. */
export function linksOf(name: string): string[] {
  const text = readPage(name).replace(/^```go\n.*?^```/gms, "");
  return [...text.matchAll(/\]\((?!https?:)([^)#\s]+)/g)].map(([, target]) => path.join(path.dirname(name), target!));
}

/** The files of a project in examples/, by their path in it. */
export function exampleFiles(name: string): { [file: string]: string } {
  const folder = path.join(repository, "examples", name);
  const files = (fs.readdirSync(folder, { recursive: true }) as string[]).filter((file) => path.extname(file) !== "");
  return Object.fromEntries(files.map((file) => [file, fs.readFileSync(path.join(folder, file), "utf8")]));
}

export function readPage(name: string): string {
  return fs.readFileSync(path.join(repository, name), "utf8");
}

export function blocksOf(markdown: string): Block[] {
  const blocks: Block[] = [];
  let open: { info: string; line: number; lines: string[] } | null = null;
  markdown.split("\n").forEach((line, i) => {
    if (!line.startsWith("```")) open?.lines.push(line);
    else if (open === null) open = { info: line.slice(3).trim(), line: i + 1, lines: [] };
    else {
      blocks.push({ info: open.info, line: open.line, text: `${open.lines.join("\n")}\n` });
      open = null;
    }
  });
  if (open !== null) throw new Error(`a block is not closed: ${JSON.stringify(open)}`);
  return blocks;
}

/** How a page calls the tool: in a project that has installed it, and in a clone. */
const PREFIXES = ["npx seedbed ", "npm run -s seedbed -- "];

/** The commands of the blocks that are executed. Throws for a line that is none: a reader would stumble over it too. */
export function commandsOf(markdown: string): Command[] {
  const runnable = blocksOf(markdown).filter(({ info }) => info === "sh");
  return runnable.flatMap(({ text, line }) =>
    text
      .trimEnd()
      .split("\n")
      .map((command, i) => parseCommand(command, line + 1 + i)),
  );
}

function parseCommand(text: string, line: number): Command {
  const match = /^(?<command>.*?)(?:\s+# exit (?<code>\d+))?$/.exec(text);
  const command = match?.groups?.["command"] ?? "";
  const prefix = PREFIXES.find((candidate) => command.startsWith(candidate));
  if (prefix === undefined) throw new Error(`line ${line}: expected "${PREFIXES[0]}…", found ${JSON.stringify(text)}`);
  const words = command.slice(prefix.length).match(/'[^']*'|\S+/g) ?? [];
  return {
    words: words.map((word) => word.replace(/^'(.*)'$/, "$1")),
    exitCode: Number(match?.groups?.["code"] ?? "0"),
    line,
  };
}

/**
 * Inserts probes into the built-in systems of a clone. Workers run those from Seedbed's bundle, and building a second
 * bundle would take as long as many runs, so this edits a copy of the first.
 */
import * as fs from "node:fs";
import { SourceMap } from "node:module";
import * as path from "node:path";
import { toolRoot } from "../../../runtime/sources/version.ts";
import type { Instrumenting } from "./instrument.ts";

/** Returns the text of a changed file with probes. `lineAt` maps a position of that text to a line of the file. */
type Edit = (file: string, text: string, lineAt: Instrumenting["changedLineAt"]) => string;

/** Matches the comment with which esbuild begins the code of each module. */
const HEADER = /(?=^\/\/ \S+\.m?[jt]s$)/m;

/** Copies the bundle in `from` to `into`, and edits the code of the `files` in it. Returns the files that it has. */
export function copyBundle(from: string, into: string, files: readonly string[], edit: Edit): Set<string> {
  const found = new Set<string>();
  fs.cpSync(from, into, { recursive: true });
  for (const chunk of fs.readdirSync(into).filter((name) => name.endsWith(".js"))) {
    const modules = fs.readFileSync(path.join(into, chunk), "utf8").split(HEADER);
    const names = modules.map((text) => path.join(fs.realpathSync(toolRoot()), /^\/\/ (.*)/.exec(text)?.[1] ?? ""));
    if (!names.some((file) => files.includes(file))) continue;
    const map = new SourceMap(JSON.parse(fs.readFileSync(path.join(into, `${chunk}.map`), "utf8")));
    let nextLine = 0;
    const edited = modules.map((text, i) => {
      const [file, firstLine] = [names[i]!, nextLine];
      nextLine += text.split("\n").length - 1;
      if (!files.includes(file)) return text;
      found.add(file);
      return edit(file, text, (line, column) => {
        const entry = map.findEntry(firstLine + line, column);
        // Code that esbuild has added has no entry on its own line.
        return "generatedLine" in entry && entry.generatedLine === firstLine + line
          ? entry.originalLine + 1
          : undefined;
      });
    });
    fs.writeFileSync(path.join(into, chunk), edited.join(""));
  }
  return found;
}

/**
 * Expands command-line arguments on Windows as a POSIX shell would: cmd.exe does not remove single quotes, and no
 * Windows shell expands `*`.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { latestFolder } from "../campaign/store/store.ts";
import { commandIn } from "./words.ts";

/** Matches a path through .seedbed/runs/latest. On Windows that is not a link, but a file that names the folder. */
const LATEST = /^(.*)\.seedbed[\\/]runs[\\/]latest(?=[\\/]|$)/;

export function expandWords(words: readonly string[]): string[] {
  const { name, flags = {} } = commandIn(words) ?? {};
  return words.flatMap((given, i) => {
    if (words.slice(0, i).includes("--")) return given;
    if (/^'.*'$/.test(given)) return given.slice(1, -1);
    const word = given.replace(LATEST, (all, root) => path.relative(".", latestFolder(root) ?? all));
    const flag = flags[/^--(.*)/.exec(words[i - 1] ?? "")?.[1] ?? ""];
    // Expand only words that look like paths. PowerShell has removed the quotes from patterns meant for Seedbed itself,
    // such as flag values and scenario names.
    const isPath = (flag === undefined || flag.options.type === "boolean") && (/[./\\]/.test(word) || name === "merge");
    const found = isPath && word.includes("*") ? matchesOf(word) : [];
    return found.length > 0 ? found : word;
  });
}

function matchesOf(pattern: string): string[] {
  if (!pattern.includes("*")) return fs.existsSync(pattern) ? [pattern] : [];
  const name = path.basename(pattern).replace(/[^\w*]/g, "\\$&");
  const wanted = new RegExp(`^${name.replace(/^\*/, "(?!\\.)*").replaceAll("*", ".*")}$`);
  return matchesOf(path.dirname(pattern)).flatMap((folder) => {
    const names = fs.statSync(folder, { throwIfNoEntry: false })?.isDirectory() ? fs.readdirSync(folder).sort() : [];
    return names.filter((each) => wanted.test(each)).map((each) => path.join(folder, each));
  });
}

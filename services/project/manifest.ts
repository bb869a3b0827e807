/** Reads package.json files, and finds the packages of a workspace. */
import * as fs from "node:fs";
import * as path from "node:path";
import { parseJson } from "../../runtime/files/json-document.ts";
import { MIB, readTextFile } from "../../runtime/files/text-file.ts";

export type Manifest = { readonly [field: string]: unknown };

/**
 * Reads a JSON file in `folder`, by default package.json. Returns an empty object if it is missing. Throws UsageError
 * if it is malformed.
 */
export function manifestOf(folder: string, name: string = "package.json"): Manifest {
  const file = path.join(folder, name);
  return Object(parseJson(textOf(file) || "{}", file, "Repair it, or name the entry file."));
}

export function scriptsOf(folder: string): Map<string, string> {
  return new Map(Object.entries(manifestOf(folder)["scripts"] ?? {}).map(([name, text]) => [name, String(text)]));
}

/** Returns the nearest directory with a package.json, from `folder` upwards, or null. */
export function packageOf(folder: string): string | null {
  if (isFile(path.join(folder, "package.json"))) return folder;
  return path.dirname(folder) === folder ? null : packageOf(path.dirname(folder));
}

/** Returns the folders of the packages that package.json's `workspaces` or pnpm-workspace.yaml lists. */
export function workspacesOf(root: string): string[] {
  const { workspaces } = manifestOf(root);
  const listed: unknown = Array.isArray(workspaces) ? workspaces : Object(workspaces).packages;
  const ofPnpm = [
    ...textOf(path.join(root, "pnpm-workspace.yaml")).matchAll(/(?:^\s*-|(?<=^packages:.*)[[,])\s*["']?([\w./*-]+)/gm),
  ];
  const patterns = Array.isArray(listed) ? listed.map(String) : ofPnpm.map((match) => match[1]!);
  const below = (folders: string[], part: string): string[] =>
    folders.flatMap((folder) =>
      (part.includes("*") ? foldersIn(folder).filter((name) => matches(part, name)) : [part]).map((name) =>
        path.join(folder, name),
      ),
    );
  const folders = patterns.flatMap((pattern) => pattern.split("/").reduce(below, [root]));
  return folders.filter((folder) => folder !== root && isFile(path.join(folder, "package.json")));
}

/** Returns the executable file of an installed package, or null if the package is not installed. */
export function binOf(folder: string, name: string): string | null {
  const home = path.join(folder, "node_modules", name);
  const { bin } = manifestOf(home);
  const file: unknown = typeof bin === "string" ? bin : (Object(bin)[name] ?? Object.values(bin ?? {})[0]);
  if (typeof file === "string") return path.join(home, file);
  return path.dirname(folder) === folder ? null : binOf(path.dirname(folder), name);
}

/** Returns true if all of `text` matches `pattern`, in which "*" matches any text. */
export function matches(pattern: string, text: string): boolean {
  return new RegExp(`^${pattern.replace(/[^\w*]/g, "\\$&").replace(/\*+/g, ".*")}$`).test(text);
}

/** Returns the sorted names of a folder's subfolders, except hidden ones and node_modules. */
export function foldersIn(folder: string): string[] {
  const entries = statOf(folder)?.isDirectory() === true ? fs.readdirSync(folder, { withFileTypes: true }) : [];
  const names = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  return names.filter((name) => !/^\.|^node_modules$/.test(name)).sort((x, y) => (x < y ? -1 : 1));
}

/** Returns a file's contents, or "" if the file does not exist. */
export function textOf(file: string): string {
  return isFile(file) ? readTextFile(file, { bytesMax: MIB }) : "";
}

export function isFile(file: string): boolean {
  return statOf(file)?.isFile() === true;
}

function statOf(file: string): fs.Stats | null {
  return fs.existsSync(file) ? fs.statSync(file) : null;
}

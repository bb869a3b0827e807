/** A script that V8 has compiled, and the source files that it comes from. */
import * as fs from "node:fs";
import * as path from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import type { GuestScript } from "../../runtime/guest-bridge/guest-scripts.ts";
import type { Steps } from "./counts.ts";

/** A source map whose `sources` are file URLs. */
export type SourceMap = {
  readonly version: 3;
  readonly sources: readonly string[];
  readonly sourcesContent?: readonly string[];
  readonly names: readonly string[];
  readonly mappings: string;
};

export type Origin = {
  /** The paths of the script's source files that are selected for coverage. */
  readonly files: readonly string[];
  /** The script's source map, or null if the script is the unchanged text of a single file. */
  readonly map: SourceMap | null;
};

export type Script = Origin & { readonly code: string };

/** The execution counts of one script in one run. */
export type ScriptCounts = {
  /** A hash that identifies the script across processes. */
  readonly key: string;
  /** The script's code and sources. Present only the first time that a process reports the script. */
  readonly script?: Script;
  readonly steps: Steps;
};

/**
 * Returns the wanted source files of a script and its source map, or null if it contains no wanted file. `mapUrl` is
 * the script's `sourceMappingURL`, or empty.
 */
export function originOf(url: string, mapUrl: string, isWanted: (file: string) => boolean): Origin | null {
  const own = path.isAbsolute(url) ? pathToFileURL(url).href : url;
  return originWith(own, mapUrl === "" ? null : readMap(mapUrl, own), isWanted);
}

/** Returns the wanted source files of a guest's module and its source map, or null if it contains no wanted file. */
export function guestOriginOf({ file, map }: GuestScript, isWanted: (file: string) => boolean): Origin | null {
  const found = map();
  return originWith(pathToFileURL(file).href, found && parseMap(found.text, pathToFileURL(found.file).href), isWanted);
}

function originWith(own: string, map: SourceMap | null, isWanted: (file: string) => boolean): Origin | null {
  const existing = (urls: readonly string[]): string[] =>
    urls
      .filter((each) => each.startsWith("file:"))
      .map((each) => fileURLToPath(each))
      .filter((file) => isWanted(file) && fs.existsSync(file));
  const files = existing(map?.sources ?? []);
  if (files.length > 0) return { files, map };
  const itself = existing([own]);
  return itself.length > 0 ? { files: itself, map: null } : null;
}

/** Reads a source map. Returns null if it is missing or damaged, which is common in published packages. */
function readMap(mapUrl: string, scriptUrl: string): SourceMap | null {
  try {
    if (!mapUrl.startsWith("data:")) {
      const url = new URL(mapUrl, scriptUrl);
      return parseMap(fs.readFileSync(url, "utf8"), url.href);
    }
    return parseMap(Buffer.from(mapUrl.slice(mapUrl.indexOf(",") + 1), "base64").toString("utf8"), scriptUrl);
  } catch {
    return null;
  }
}

/** Parses a source map, and resolves its sources against the URL `base`. */
export function parseMap(text: string, base: string): SourceMap {
  const { sources, sourceRoot, names = [], mappings } = JSON.parse(text) as SourceMap & { sourceRoot?: string };
  const root = sourceRoot ? sourceRoot.replace(/\/?$/, "/") : "";
  return { version: 3, sources: sources.map((source) => sourceUrl(`${root}${source}`, base)), names, mappings };
}

/**
 * Resolves a source map's `source` to a URL. Tools write either URLs or plain paths, which differ if a name has a
 * character such as `#` or `%`.
 */
function sourceUrl(source: string, base: string): string {
  const plain = path.resolve(path.dirname(fileURLToPath(base)), source);
  return fs.existsSync(plain) ? pathToFileURL(plain).href : new URL(source, base).href;
}

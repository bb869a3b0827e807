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
  /** The selected source files. */
  readonly files: readonly string[];
  /** Null: the script is the text of its one file. */
  readonly map: SourceMap | null;
};

export type Script = Origin & { readonly code: string };

/** What one run has executed of one script. */
export type ScriptCounts = {
  /** The same for the same script in every process. */
  readonly key: string;
  /** Only the first time that a process reports the script. */
  readonly script?: Script;
  readonly steps: Steps;
};

/** Null if the script holds no selected file. `mapUrl` is its `sourceMappingURL`, or empty. */
export function originOf(url: string, mapUrl: string, isWanted: (file: string) => boolean): Origin | null {
  const own = path.isAbsolute(url) ? pathToFileURL(url).href : url;
  return originWith(own, mapUrl === "" ? null : readMap(mapUrl, own), isWanted);
}

/** The same for the code of a guest's module. */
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

/** Null if it is missing or damaged, as the maps that published files name often are. */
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

/** `base` is the URL to which its sources are relative. */
export function parseMap(text: string, base: string): SourceMap {
  const { sources, sourceRoot, names = [], mappings } = JSON.parse(text) as SourceMap & { sourceRoot?: string };
  const root = sourceRoot ? sourceRoot.replace(/\/?$/, "/") : "";
  return { version: 3, sources: sources.map((source) => sourceUrl(`${root}${source}`, base)), names, mappings };
}

/** Tools write either URLs or plain paths, which differ where a name has a character such as `#` or `%`. */
function sourceUrl(source: string, base: string): string {
  const plain = path.resolve(path.dirname(fileURLToPath(base)), source);
  return fs.existsSync(plain) ? pathToFileURL(plain).href : new URL(source, base).href;
}

/**
 * Files that were installed with the program: those of its packages, and those that the scenario names. They are read
 * from the real disk and cannot be changed.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { runAs } from "../../guards.ts";
import type { Bundle } from "../bundle/bundle.ts";
import { GUEST_ROOT } from "../bundle/places.ts";

export type Assets = {
  /** Undefined where there is no such file. All boots share the bytes. */
  read(file: string): Uint8Array | undefined;
  /** The names in a folder; undefined where there is none. */
  list(folder: string): readonly string[] | undefined;
};

/** By real path. Read once for the process, as the code is: WebAssembly modules have megabytes. */
const contents = new Map<string, Uint8Array>();

function contentsOf(real: string): Uint8Array {
  const bytes = contents.get(real) ?? new Uint8Array(fs.readFileSync(real));
  contents.set(real, bytes);
  return bytes;
}

/** `files` are relative to the folder of the program. */
export function makeAssets({ root, name }: Bundle, files: readonly string[]): Assets {
  const shown = files.map((file) => path.posix.resolve(path.posix.dirname(name), file));
  const realOf = (file: string): string | null => {
    const isShown = shown.some((each) => file === each || file.startsWith(`${each}/`));
    if (!file.startsWith(`${GUEST_ROOT}/`) || !(isShown || file.includes("/node_modules/"))) return null;
    return path.join(root, file.slice(GUEST_ROOT.length));
  };
  const ask = <T>(file: string, question: (real: string) => T): T | undefined => {
    const real = realOf(file);
    if (real === null) return undefined;
    return runAs(null, () => {
      try {
        return question(real);
      } catch {
        return undefined;
      }
    });
  };
  return {
    read: (file) => ask(file, contentsOf),
    list: (folder) => ask(folder, (real) => fs.readdirSync(real).sort((x, y) => (x < y ? -1 : 1))),
  };
}

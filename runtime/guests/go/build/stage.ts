/**
 * Writes an overlay to a temporary directory, and returns the flag and environment that make `go build` use it.
 *
 * Go refuses to overlay files in the module cache. So the build gets its own cache, with copies of the changed modules
 * and links to everything else. Unlike a `replace` directive, that leaves no trace in the built module and needs no
 * other go.mod.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import type { Overlay } from "./overlay.ts";
import { type GoPackage, inputsOf } from "./packages.ts";

export type Stage = { readonly flag: string; readonly env: NodeJS.ProcessEnv };

export function stage(overlay: Overlay, packages: readonly GoPackage[], moduleCache: string, folder: string): Stage {
  const ownCache = path.join(folder, "modules");
  const moved = (file: string): string => path.join(ownCache, path.relative(moduleCache, file));
  const inCache = [...overlay.keys()].filter((file) => isInside(file, moduleCache));
  // Copy only dependencies. A downloaded toolchain or the program may be in the cache too, but Go reads those in place.
  const dependencies = packages.filter(({ Module }) => Module?.Version && Module.Dir);
  const roots = [...new Set(dependencies.map(({ Module }) => Module!.Dir!))].filter((root) =>
    inCache.some((file) => isInside(file, root)),
  );

  for (const each of dependencies.filter(({ Module }) => roots.includes(Module!.Dir!))) {
    const files = [path.join(each.Module!.Dir!, "go.mod"), ...inputsOf(each).map((file) => path.join(each.Dir!, file))];
    for (const file of files) if (!overlay.has(file) && fs.existsSync(file)) write(moved(file), fs.readFileSync(file));
  }
  const replaced: { [file: string]: string } = {};
  for (const [i, [file, text]] of [...overlay].entries()) {
    const isCopied = roots.some((root) => isInside(file, root));
    const place = isCopied ? moved(file) : path.join(folder, "overlay", `${i}${path.extname(file)}`);
    if (text !== null) write(place, text);
    if (!isCopied) replaced[file] = text === null ? "" : place;
  }
  if (inCache.length > 0) linkOthers(moduleCache, ownCache, roots);

  const list = path.join(folder, "overlay.json");
  write(list, JSON.stringify({ Replace: replaced }));
  // Turn off Go's package index, which assumes that the toolchain and the module cache never change.
  return {
    flag: `-overlay=${list}`,
    env: { GODEBUG: "goindex=0", ...(inCache.length > 0 && { GOMODCACHE: ownCache }) },
  };
}

function linkOthers(from: string, to: string, roots: readonly string[]): void {
  fs.mkdirSync(to, { recursive: true });
  for (const name of fs.readdirSync(from)) {
    const entry = path.join(from, name);
    if (roots.some((root) => isInside(root, entry))) linkOthers(entry, path.join(to, name), roots);
    else if (!roots.includes(entry)) fs.symlinkSync(entry, path.join(to, name));
  }
}

function isInside(file: string, folder: string): boolean {
  return folder !== "" && file.startsWith(path.join(folder, path.sep));
}

function write(file: string, content: string | Uint8Array): void {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  fs.writeFileSync(file, content);
}

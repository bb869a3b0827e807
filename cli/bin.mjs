#!/usr/bin/env node
// The entry point of the installed `seedbed` command. It is plain JavaScript, so that it can report the problem if a
// package manager has skipped the build.
import * as fs from "node:fs";
import * as path from "node:path";

/** A copy of `EXIT.usage`, which cannot be imported when the build is missing. */
const EXIT_USAGE = 64;

const root = path.dirname(import.meta.dirname);
const main = new URL("../dist/cli/main.js", import.meta.url);
if (fs.existsSync(main)) await import(main.href);
else {
  console.error(
    `seedbed: the package was installed without its build, probably because install scripts are switched off.\n${remedy()}`,
  );
  process.exitCode = EXIT_USAGE;
}

function remedy() {
  // The TypeScript sources exist only if the user's project links to a git clone of Seedbed.
  if (fs.existsSync(path.join(root, "cli/main.ts")))
    return `Run: npm ci --prefix "${root}" && npm run build --prefix "${root}"`;
  const source = sourceFor(process.cwd());
  if (source === undefined || /^(?:file:|\.|\/)|\.tgz$/.test(source))
    return "Make a tarball in a clone of Seedbed, and install that. Run there: npm ci && npm pack --ignore-scripts=false";
  const adds = { pnpm: "pnpm add --save-dev --ignore-scripts", yarn: "yarn add --dev" };
  const manager = root.includes(".pnpm") ? "pnpm" : process.env.npm_config_user_agent?.split("/")[0];
  const tarball = `./seedbed-${manifestIn(root).version}.tgz`;
  return `A tarball needs no script. Run: npm pack --allow-git=all --ignore-scripts=false "${source}" && ${adds[manager] ?? "npm install --save-dev"} ${tarball}`;
}

/** Returns the `seedbed` dependency specifier of the nearest package.json that has one, at or above `folder`. */
function sourceFor(folder) {
  const { dependencies, devDependencies } = manifestIn(folder);
  const parent = path.dirname(folder);
  return devDependencies?.seedbed ?? dependencies?.seedbed ?? (parent === folder ? undefined : sourceFor(parent));
}

function manifestIn(folder) {
  const file = path.join(folder, "package.json");
  return fs.existsSync(file) ? JSON.parse(fs.readFileSync(file, "utf8")) : {};
}

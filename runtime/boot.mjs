// Runs an entry file in a new process or thread, from Seedbed's bundle (loader/build.mjs) or else through tsx. Node 20
// refuses `--import tsx` for workers, whereas this script works on Node 20 to 26.
import { fileURLToPath, pathToFileURL } from "node:url";
import * as fs from "node:fs";
import * as path from "node:path";
import { buildOf, shippedOf } from "./loader/build.mjs";

/** The exit code for a usage error. It repeats `EXIT.usage`, which cannot be imported if node_modules is missing. */
const EXIT_USAGE = 64;

const root = path.dirname(import.meta.dirname);
if (fs.existsSync(path.join(root, ".git")) && !fs.existsSync(path.join(root, "node_modules"))) {
  console.error(`seedbed: this clone has no node_modules. Run npm ci in ${root}`);
  process.exit(EXIT_USAGE);
}

const [, , named] = process.argv;
const entry = named.startsWith("file:") ? fileURLToPath(named) : path.resolve(named);
process.argv.splice(1, 1);
const url = pathToFileURL(entry).href;
const built = entry.endsWith(".js") ? shippedOf(url) : await buildOf(entry);
if (built === null) await (await import("./loader/typescript.mjs")).registerTypeScript();
await import(built ?? url);

// Boots a TypeScript entry in a process or thread of its own on every supported Node: from the build of the tool (build.mjs), or through
// tsx. Compiled packages do not come through here. (Node 20 refuses --import tsx for workers; this works on 20 to 26.)
import { fileURLToPath, pathToFileURL } from "node:url";
import * as path from "node:path";
import { buildOf } from "./loader/build.mjs";
import { registerTypeScript } from "./loader/typescript.mjs";

const [, , named] = process.argv;
const entry = named.startsWith("file:") ? fileURLToPath(named) : path.resolve(named);
process.argv.splice(1, 1);
const built = await buildOf(entry);
if (built === null) await registerTypeScript();
else process.setSourceMapsEnabled(true);
await import(built ?? pathToFileURL(entry).href);

/**
 * `npm run build`: what the compiled package has ready, and sources make when it is needed; and its code made quicker.
 */
import * as fs from "node:fs";
import * as path from "node:path";
import { transform } from "esbuild";
import { quickenSpreads, SUPPORTED } from "../../runtime/loader/spreads.mjs";
import { collectParts } from "./collect-parts.ts";
import { buildBundle } from "./html/bundle.ts";

const [dist] = process.argv.slice(2);
const write = (file: string, value: unknown): void =>
  fs.writeFileSync(path.join(dist!, "cli", "report", file), JSON.stringify(value));
write("html/page.json", await buildBundle());
write("list-parts.json", collectParts());

// As the build that sources are started from (runtime/loader/build.mjs).
for (const name of fs.readdirSync(dist!, { recursive: true, encoding: "utf8" })) {
  const file = path.join(dist!, name);
  if (!name.endsWith(".js")) continue;
  const text = fs.readFileSync(file, "utf8");
  if (!text.includes("...")) continue;
  fs.writeFileSync(file, (await transform(text, { supported: SUPPORTED })).code);
  quickenSpreads(file);
}

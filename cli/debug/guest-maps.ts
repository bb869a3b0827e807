/**
 * Builds source maps that lead a debugger from a guest's script, which V8 knows by its path on the simulated host, to
 * the real file.
 */
import * as fs from "node:fs";
import { fileURLToPath, pathToFileURL } from "node:url";
import { guestOriginOf } from "../../campaign/coverage/script.ts";
import type { GuestScript } from "../../runtime/guest-bridge/guest-scripts.ts";

const BASE64 = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

/**
 * Returns the source map of a guest's script as a data URL. The map allows for the module wrapper at the start of the
 * script's first line.
 */
export function inlineMapOf(script: GuestScript): string {
  const lineByLine = `AAAA${";AACA".repeat(script.code.split("\n").length - 1)}`;
  const map = guestOriginOf(script, () => true)?.map;
  const { mappings = lineByLine, names = [], sources = [pathToFileURL(script.file).href] } = map ?? {};
  const sourcesContent = sources.map((url) => {
    const file = url.startsWith("file:") ? fileURLToPath(url) : "";
    return fs.existsSync(file) ? fs.readFileSync(file, "utf8") : script.code;
  });
  // A source map's columns are relative to the previous segment, so one leading segment without a source shifts the
  // whole first line past the module wrapper.
  const moved = mappings.startsWith(";") ? mappings : `${vlq(script.offset - 1)},${mappings}`;
  const text = JSON.stringify({ version: 3, sources, sourcesContent, names, mappings: moved });
  return `data:application/json;base64,${Buffer.from(text).toString("base64")}`;
}

/** Encodes a positive integer as a Base64 VLQ, the number format of source maps. */
function vlq(value: number): string {
  let text = "";
  for (let rest = value << 1; rest > 0; rest >>= 5) text += BASE64[(rest & 31) | (rest > 31 ? 32 : 0)];
  return text;
}

// A loader hook that lets old versions of Node import TypeScript, with the type stripper that later versions have built
// in. Lines and columns do not move, so stack traces need no source maps.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { register } from "node:module";
import { isMainThread } from "node:worker_threads";

const CACHE = new URL("../../node_modules/.cache/stripped/", import.meta.url);

// Register only from the main thread, because Node imports this file again in its loader's thread.
if (isMainThread && !process.features.typescript) register(import.meta.url);

/** Loads a .ts file with its types stripped. Results are cached by content, so identical copies are stripped once. */
export async function load(url, context, nextLoad) {
  if (!url.startsWith("file:") || !new URL(url).pathname.endsWith(".ts")) return nextLoad(url, context);
  const source = fs.readFileSync(new URL(url), "utf8");
  const cached = new URL(createHash("sha1").update(source).digest("hex"), CACHE);
  if (!fs.existsSync(cached)) {
    const { transformSync } = await import("@swc/wasm-typescript");
    let code;
    try {
      ({ code } = transformSync(source, { mode: "strip-only", filename: url }));
    } catch ({ message, startLine }) {
      // A format is set only if tsx is registered. It can compile what cannot be stripped, such as an enum in a user's
      // file.
      if (context.format) return nextLoad(url, context);
      const error = new SyntaxError(message);
      throw Object.assign(error, { code: "ERR_INVALID_TYPESCRIPT_SYNTAX", stack: `${url}:${startLine}\n${error}` });
    }
    const draft = new URL(`${cached}.${process.pid}`);
    fs.mkdirSync(CACHE, { recursive: true });
    fs.writeFileSync(draft, code);
    fs.renameSync(draft, cached);
  }
  return { format: "module", source: fs.readFileSync(cached), shortCircuit: true };
}

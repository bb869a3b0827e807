// Lets a Node that cannot import TypeScript do so, with the type stripper of later versions. Lines and columns stay as
// they are, so stack traces need no source maps.
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { register } from "node:module";
import { isMainThread } from "node:worker_threads";

const CACHE = new URL("../../node_modules/.cache/stripped/", import.meta.url);

// Node imports this file again in the thread of its loader.
if (isMainThread && !process.features.typescript) register(import.meta.url);

/** The cache goes by content, so copies of a file are stripped once. */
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
      // Only tsx gives TypeScript a format. It compiles what cannot be stripped, such as an enum in a user's file.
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

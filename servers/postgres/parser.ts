/**
 * Loads Postgres's own SQL parser (libpg-query) synchronously. The package's entry point initializes asynchronously,
 * which a simulation cannot wait for.
 */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import type { Node, ParseResult } from "libpg-query";
import { runAs } from "../../runtime/guards/guards.ts";
import type { Internal } from "../../runtime/guests/internals.ts";

const engine: Internal = Reflect.get(globalThis, "WebAssembly");
let instance: Internal | undefined;

/** Returns the syntax tree of each statement, or null if the SQL is invalid or too large for the parser. */
export function parseSql(sql: string): Node[] | null {
  instance ??= runAs(null, load);
  const wasm = instance;
  try {
    const size = Buffer.byteLength(sql) + 1;
    const text = wasm["_malloc"](size);
    wasm["stringToUTF8"](sql, text, size);
    // The result points to a PgQueryParseResult struct, with three pointers: the tree, the output on stderr, and the
    // error.
    const result = wasm["_wasm_parse_query_raw"](text);
    const json =
      wasm["getValue"](result + 8, "i32") === 0 ? wasm["UTF8ToString"](wasm["getValue"](result, "i32")) : null;
    wasm["_wasm_free_parse_result"](result);
    wasm["_free"](text);
    return json === null ? null : ((JSON.parse(json) as ParseResult).stmts ?? []).map(({ stmt }) => stmt!);
  } catch {
    // Discard the WebAssembly instance, because a trap or a stack overflow leaves it corrupt.
    instance = undefined;
    return null;
  }
}

function load(): Internal {
  const require = createRequire(import.meta.url);
  const bytes = fs.readFileSync(require.resolve("libpg-query/wasm/libpg-query.wasm"));
  const wasm: Internal = { compiledWasm: new engine["Module"](bytes) };
  require("libpg-query/wasm/libpg-query.js")(wasm).catch(() => {});
  if (wasm["readySync"] !== true)
    throw new Error("The parser of Postgres did not start.", { cause: wasm["initError"] });
  return wasm;
}

/** Postgres's own parser. The entry point of its package starts asynchronously, for which a simulation cannot wait. */
import * as fs from "node:fs";
import { createRequire } from "node:module";
import type { Node, ParseResult } from "libpg-query";
import { runAs } from "../../runtime/guards/guards.ts";
import type { Internal } from "../../runtime/guests/internals.ts";

const engine: Internal = Reflect.get(globalThis, "WebAssembly");
let instance: Internal | undefined;

/** Null if the text is invalid, or too large for the parser. */
export function parseSql(sql: string): Node[] | null {
  instance ??= runAs(null, load);
  const wasm = instance;
  try {
    const size = Buffer.byteLength(sql) + 1;
    const text = wasm["_malloc"](size);
    wasm["stringToUTF8"](sql, text, size);
    // PgQueryParseResult: the tree, the output on stderr, and the error.
    const result = wasm["_wasm_parse_query_raw"](text);
    const json =
      wasm["getValue"](result + 8, "i32") === 0 ? wasm["UTF8ToString"](wasm["getValue"](result, "i32")) : null;
    wasm["_wasm_free_parse_result"](result);
    wasm["_free"](text);
    return json === null ? null : ((JSON.parse(json) as ParseResult).stmts ?? []).map(({ stmt }) => stmt!);
  } catch {
    // A trap or a stack overflow leaves the instance corrupt.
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

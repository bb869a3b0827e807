// A loader hook that disables `__name`, the helper that esbuild adds under tsx to set the names of functions, in
// Seedbed's own sources. Their arrow functions then have no name, which a user's program could notice. Node calls this
// hook in the main thread or, on old versions, in the loader's thread.
//
// The replacement keeps the source's length. esbuild writes each file as one line, so any change of length would shift
// the source map.
const HELPER = /(__name\s*=\s*\(target,\s*value\)\s*=>)([^;]+);/;
const OWN = new URL("../../", import.meta.url).href;

export function load(url, context, nextLoad) {
  const loaded = nextLoad(url, context);
  return loaded instanceof Promise ? loaded.then((result) => unnamed(url, result)) : unnamed(url, loaded);
}

function unnamed(url, result) {
  if (!url.startsWith(OWN) || url.includes("/node_modules/") || result.source == null) return result;
  const source = typeof result.source === "string" ? result.source : Buffer.from(result.source).toString("utf8");
  return source.includes("__name") ? { ...result, source: source.replace(HELPER, inert) } : result;
}

function inert(_helper, head, body) {
  return `${head}${"target".padEnd(body.length)};`;
}

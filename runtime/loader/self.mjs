// A loader hook for users' files. It resolves "seedbed" and its subpaths to the running copy of Seedbed, because a
// second copy would have different classes and guards. It also loads users' TypeScript as ES modules, regardless of
// their package.json. Node calls it in the main thread or, on old versions, in the loader's thread.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { noteRead } from "./read-files.mjs";

let entryPointUrls = {};
/** The URL of the folder with Seedbed's bundle, or null. The bundle's hundreds of imports bypass tsx, which is slow. */
let bundle = null;
let skipsTests = false;

// The vitest functions that register tests. A test file may export scenarios, so outside of vitest they are replaced by
// no-ops, which also work in chains like `test.each()()`.
const REGISTERING = "test it describe suite bench beforeAll beforeEach afterAll afterEach aroundAll aroundEach";
const INERT = "const inert = new Proxy(() => inert, { get: (_, key) => (key === 'then' ? undefined : inert) });";

// Matches the suffix that tsx adds to the URL of a file that it treats as CommonJS. Without it, the URL names the ES
// module.
const TSX_COMMON = /(\?|%3F)tsx-commonjs.*$/s;

// Matches the query that `loadQuery` (user-code/reload.ts) adds to a URL to make Node load the module again.
const LOAD_QUERY = /\?load=\d+/;

export function initialize(given) {
  ({ entryPointUrls, bundle, skipsTests } = given);
}

export function resolve(specifier, context, nextResolve) {
  if (specifier.startsWith("./") && isBundled(context.parentURL))
    return { url: new URL(specifier, context.parentURL).href, format: "module", shortCircuit: true };
  if (skipsTests && specifier === "seedbed/vitest") return inertModule("simulate");
  if (Object.hasOwn(entryPointUrls, specifier))
    return { url: entryPointUrls[specifier], format: "module", shortCircuit: true };
  const [query = ""] = LOAD_QUERY.exec(specifier) ?? LOAD_QUERY.exec(context.parentURL ?? "") ?? [];
  const found = nextResolve(specifier.replace(LOAD_QUERY, ""), context);
  const ofUser = (it) => inLoad(asModule(it), query, context.parentURL);
  const adapt = skipsTests && specifier === "vitest" ? ({ url }) => inertModule(REGISTERING, url) : ofUser;
  return found instanceof Promise ? found.then(adapt) : adapt(found);
}

export function load(url, context, nextLoad) {
  if (!isBundled(url)) return nextLoad(url, context);
  return { source: readFileSync(new URL(url), "utf8"), format: "module", shortCircuit: true };
}

function isBundled(url = "") {
  return bundle !== null && url.startsWith(bundle);
}

/**
 * Returns a resolution to a generated module that exports `names` as no-ops, and re-exports the rest of the module at
 * `url`.
 */
function inertModule(names, url) {
  const rest = url === undefined ? "" : `export * from ${JSON.stringify(url)};`;
  const source = `${rest} ${INERT} export { ${names.split(" ").map((name) => `inert as ${name}`)} };`;
  return { url: `data:text/javascript,${encodeURIComponent(source)}`, format: "module", shortCircuit: true };
}

/**
 * Adds the importer's `?load=N` query to the URL of a user's ES module, so that both are reloaded together. Also
 * records the file for `--watch`.
 */
function inLoad(found, query, parentURL = "") {
  if (!found.url.startsWith("file:")) return found;
  const file = fileURLToPath(found.url);
  const isInPackage = (url) => url.includes("/node_modules/") && !isBundled(url);
  if (isInPackage(found.url)) noteRead(file, "kept");
  else if (query !== "" && (found.format === "module" || /\.(?:m[jt]s|ts|json)$/.test(file))) {
    noteRead(file);
    // Add the query only once, because this hook may be registered twice. Keep any query that the user's import has.
    return LOAD_QUERY.test(found.url)
      ? found
      : { ...found, url: found.url.replace(/\?|$/, (mark) => query + (mark && "&")) };
  } else if (query !== "" || isInPackage(parentURL)) noteRead(file, "commonjs");
  return found;
}

function asModule(found) {
  if (found.format !== "commonjs" || found.url.includes("/node_modules/")) return found;
  const url = found.url.replace(TSX_COMMON, "");
  return url.endsWith(".ts") ? { ...found, url, format: "module" } : found;
}

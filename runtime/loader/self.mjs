// A loader hook for files of users. "seedbed" and its subpaths mean the tool that is running, wherever the file lies: a second copy of
// the tool would have other classes and other guards. And their TypeScript is an ES module, whatever the package.json above it says.
// Called by Node either in the main thread or, on old majors, in the loader's.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { noteRead } from "./read-files.mjs";

let faces = {};
/** The URL of the folder with the tool's bundle, or null. Its hundreds of imports need nothing from tsx, which is slow. */
let bundle = null;
let skipsTests = false;

// A test file may export scenarios. Outside of vitest, what registers tests does nothing, also in chains like `test.each()()`.
const REGISTERING = "test it describe suite bench beforeAll beforeEach afterAll afterEach aroundAll aroundEach";
const INERT = "const inert = new Proxy(() => inert, { get: (_, key) => (key === 'then' ? undefined : inert) });";

// What tsx appends to the URL of a file that it takes for CommonJS; the plain URL is the module.
const TSX_COMMON = /(\?|%3F)tsx-commonjs.*$/s;

// See `loadQuery` in reload.ts.
const LOAD_QUERY = /\?load=\d+/;

export function initialize(given) {
  ({ faces, bundle, skipsTests } = given);
}

export function resolve(specifier, context, nextResolve) {
  if (specifier.startsWith("./") && isBundled(context.parentURL))
    return { url: new URL(specifier, context.parentURL).href, format: "module", shortCircuit: true };
  if (skipsTests && specifier === "seedbed/vitest") return inertModule("simulate");
  if (Object.hasOwn(faces, specifier)) return { url: faces[specifier], format: "module", shortCircuit: true };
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

/** A module in which `names` do nothing. It has the other exports of the module at `url`. */
function inertModule(names, url) {
  const rest = url === undefined ? "" : `export * from ${JSON.stringify(url)};`;
  const source = `${rest} ${INERT} export { ${names.split(" ").map((name) => `inert as ${name}`)} };`;
  return { url: `data:text/javascript,${encodeURIComponent(source)}`, format: "module", shortCircuit: true };
}

/** An ES module of the user gets the query of its importer, and so is loaded again together with it. */
function inLoad(found, query, parentURL = "") {
  if (!found.url.startsWith("file:")) return found;
  const file = fileURLToPath(found.url);
  const isInPackage = (url) => url.includes("/node_modules/") && !isBundled(url);
  if (isInPackage(found.url)) noteRead(file, "kept");
  else if (query !== "" && (found.format === "module" || /\.(?:m[jt]s|ts|json)$/.test(file))) {
    noteRead(file);
    // This hook may be registered twice, and the user's import may have a query of its own.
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

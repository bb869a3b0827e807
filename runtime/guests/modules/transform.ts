/**
 * Compiles TypeScript and ES modules with swc. ES modules become `System.register` calls, which keep live bindings,
 * cycles and top-level `await`, and which each boot can evaluate again. Results are cached on disk.
 */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { createRequire } from "node:module";
import * as path from "node:path";
import { overlaidText, overlayFolder } from "../../loader/overlay.mjs";
import { cacheFolderOf } from "../project/cache.ts";
import { packagesHolder } from "../project/project.ts";
import { isInPackages } from "../../files/paths.ts";
import { type CompilerOptions, compilerOptionsOf, isTypeScript } from "./tsconfig.ts";

export type Format = "commonjs" | "module";

/** Compiled code, and a function that returns the text of its source map. */
export type Transformed = { readonly code: string; readonly map: () => string };

/** Part of every cache key. Increase it whenever the same source and options start to produce different code. */
const CACHE_VERSION = 2;
const NEWLINE = 10;

/**
 * Matches swc's decorator metadata for an imported type. For an enum it should be Number or String, but swc sees one
 * file at a time and passes the enum object itself, which TypeORM rejects as a column type.
 */
const IMPORTED_TYPE = /(_ts_metadata\("design:type", )(typeof [\w$.]+ === "undefined".*? \? Object : [\w$.]+)\)/g;
const AS_CONSTRUCTOR =
  '((t) => typeof t !== "object" || t === null ? t : Object.values(t).some((v) => typeof v === "number") ? Number : String)';

/**
 * Matches swc's loop for `export *`. It must be corrected, because it overwrites names that the module exports itself.
 */
const STAR_LOOP = /(for\(var (\w+) in \S+\)if \(\2 !== "default" && \2 !== "__esModule")\)/g;
const CONTEXT = /^\]?(?:System\.register\(\[\])?, function\(\w+, (\w+)\)/m;

const require = createRequire(import.meta.url);

/**
 * Compiles a file, with caching. `inputMap` is the source map of `text`, if any. Throws a SyntaxError with a `line`
 * property.
 */
export function transform(file: string, text: string, format: Format | "mixed", inputMap: string | null): Transformed {
  const options = { ...optionsOf(file, format === "mixed" ? "module" : format), inputSourceMap: inputMap ?? false };
  const { version } = require("@swc/core/package.json") as { version: string };
  const key = sha256(JSON.stringify([CACHE_VERSION, version, format, options]) + text);
  const cacheFile = cacheFileOf(file);
  const cached = readCache(cacheFile, key);
  if (cached !== null) return cached;
  const { code, map } = format === "mixed" ? compileMixed(text, options) : compile(text, options);
  writeCache(cacheFile, `${key}\n${map}\n${code}\n${key}`);
  return { code, map: () => map };
}

/**
 * Compiles an ES module with `import x = require()` in two passes. In one, swc would bind x to a namespace, not the
 * exports.
 */
function compileMixed(text: string, options: object): { code: string; map: string } {
  const { code, map } = compile(text, { ...options, module: undefined });
  return compile(code, {
    ...options,
    inputSourceMap: map,
    jsc: { target: "es2022", parser: { syntax: "ecmascript" } },
  });
}

function compile(text: string, options: object): { code: string; map: string } {
  const { transformSync } = require("@swc/core") as typeof import("@swc/core");
  try {
    const { code, map } = transformSync(text, options);
    const corrected = code
      .replace(IMPORTED_TYPE, `$1${AS_CONSTRUCTOR}($2))`)
      .replace(STAR_LOOP, `$1 && !${CONTEXT.exec(code)?.[1]}.declares($2))`);
    return { code: corrected, map: map! }; // `map` is set, because the options request a source map
  } catch (error) {
    // biome-ignore lint/suspicious/noControlCharactersInRegex: swc colours its report on a terminal
    const report = String((error as Error).message ?? error).replace(/\x1b\[[\d;]*m/g, "");
    const [, message = report.trim().split("\n")[0]] = /^\s*[x×] (.*)/m.exec(report) ?? [];
    const marked = /^\s*(\d+) [|│].*\n\s*[:·] +[^\s\w]/m.exec(report) ?? /:(\d+):\d+\]/.exec(report);
    throw Object.assign(new SyntaxError(message), { line: Number(marked?.[1] ?? 1) });
  }
}

function optionsOf(file: string, format: Format): object {
  const isTyped = isTypeScript(file);
  const compiler: CompilerOptions =
    isInPackages(file) || !/\.[cm]?(?:tsx?|jsx)$/.test(file) ? {} : compilerOptionsOf(file);
  const { target = "esnext", experimentalDecorators = false, emitDecoratorMetadata = false } = compiler;
  const { useDefineForClassFields = /^es(?:next|202[2-9]|20[3-9])/i.test(target) } = compiler;
  const { jsx = "react", jsxImportSource, jsxFactory, jsxFragmentFactory } = compiler;
  return {
    filename: file,
    swcrc: false,
    configFile: false,
    sourceMaps: true,
    inlineSourcesContent: false,
    isModule: format === "module" || "unknown",
    module: format === "module" ? { type: "systemjs" } : { type: "commonjs", ignoreDynamic: true },
    jsc: {
      target: "es2022",
      parser: isTyped
        ? { syntax: "typescript", decorators: true, tsx: file.endsWith("x") }
        : { syntax: "ecmascript", decorators: true, jsx: file.endsWith("x"), explicitResourceManagement: true },
      transform: {
        ...(experimentalDecorators
          ? { legacyDecorator: true, decoratorMetadata: emitDecoratorMetadata }
          : { decoratorVersion: "2023-11" }),
        useDefineForClassFields,
        verbatimModuleSyntax: compiler.verbatimModuleSyntax === true,
        react: jsx.startsWith("react-jsx")
          ? { runtime: "automatic", importSource: jsxImportSource }
          : { pragma: jsxFactory, pragmaFrag: jsxFragmentFactory },
      },
    },
  };
}

/** Returns the path of the cache file for a source file. Each source file has one. */
function cacheFileOf(file: string): string {
  const from = packagesHolder(file) ?? path.dirname(file);
  const folder = overlaidText(file) === undefined ? cacheFolderOf(from) : overlayFolder()!;
  return path.join(folder, "modules", sha256(file).slice(0, 32));
}

/**
 * Reads a cache entry, or returns null if it is missing or stale. It holds the key, map and code, and the key again as
 * an end mark.
 */
function readCache(file: string, key: string): Transformed | null {
  if (!fs.existsSync(file)) return null;
  const bytes = fs.readFileSync(file);
  const end = bytes.length - key.length;
  if (bytes.toString("latin1", 0, key.length) !== key || bytes.toString("latin1", end) !== key) return null;
  const mapEnd = bytes.indexOf(NEWLINE, key.length + 1);
  return {
    code: bytes.toString("utf8", mapEnd + 1, end - 1),
    map: () => bytes.toString("utf8", key.length + 1, mapEnd),
  };
}

function writeCache(file: string, text: string): void {
  const part = `${file}.${process.pid}`;
  try {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(part, text);
    fs.renameSync(part, file);
  } catch {
    // Ignore the error. In a read-only project, each process compiles the file itself.
  }
}

function sha256(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

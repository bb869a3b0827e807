/** Imports that cannot be resolved. As under Node, they throw when they run: packages import what they may never need. */
import * as fs from "node:fs";
import * as path from "node:path";
import type { BuildFailure, Message, Metafile, Plugin } from "esbuild";

const NAMESPACE = "missing";
const PREFIX = `${NAMESPACE}:`;
const ENDINGS: readonly string[] = [
  "",
  ".js",
  ".cjs",
  ".mjs",
  ".json",
  ".ts",
  ".tsx",
  ".jsx",
  "/index.js",
  "/index.ts",
];

/** The errors of a failed build that are about such imports, by specifier. */
export function unresolvedIn(failure: unknown): Map<string, Message> {
  const { errors = [] } = failure as Partial<BuildFailure>;
  return new Map(
    errors.flatMap((error) => {
      const quoted = /^Could not resolve (".*")$/.exec(error.text)?.[1];
      return quoted === undefined ? [] : [[JSON.parse(quoted) as string, error] as const];
    }),
  );
}

/** Lets a build succeed in which these specifiers are unresolved in some files. */
export function deferMissing(specifiers: ReadonlyMap<string, unknown>): Plugin {
  return {
    name: "missing modules",
    setup: (build) => {
      build.onResolve({ filter: /./ }, async ({ path: specifier, pluginData, importer, resolveDir, kind }) => {
        if (!specifiers.has(specifier) || pluginData === NAMESPACE) return undefined;
        const { errors } = await build.resolve(specifier, { importer, resolveDir, kind, pluginData: NAMESPACE });
        if (errors.length === 0) return undefined;
        // The guest's own `require` throws MODULE_NOT_FOUND.
        return kind.startsWith("require") ? { external: true } : { path: specifier, namespace: NAMESPACE };
      });
      build.onLoad({ filter: /./, namespace: NAMESPACE }, ({ path: specifier }) => {
        const message = JSON.stringify(`Cannot find module '${specifier}'`);
        // As CommonJS, so that any name can be imported from it.
        return {
          contents: `module.exports = {}; throw Object.assign(new Error(${message}), { code: "ERR_MODULE_NOT_FOUND" });`,
        };
      });
    },
  };
}

/** Whether an input of a metafile stands for a missing module. */
export function isMissing(input: string): boolean {
  return input.startsWith(PREFIX);
}

/** The missing modules that only `import` declarations lead to from `entry`. Node would not start such a program. */
export function missingAtStart({ inputs }: Metafile, entry: string): string[] {
  const reached = new Set([entry]);
  for (const input of reached)
    for (const { kind, path } of inputs[input]?.imports ?? []) if (kind === "import-statement") reached.add(path);
  return [...reached].filter(isMissing).map((input) => input.slice(PREFIX.length));
}

/** Files that do not exist, and would resolve a relative import. `base` is the folder of the entry. */
export function absentFiles({ inputs }: Metafile, base: string): string[] {
  const wanted = Object.entries(inputs).flatMap(([importer, { imports }]) =>
    imports
      .filter(({ external, path }) => external === true || isMissing(path))
      .map(({ original, path }) => original ?? path)
      .filter((specifier) => specifier.startsWith("."))
      .map((specifier) => path.resolve(base, importer, "..", specifier)),
  );
  return wanted.flatMap((file) => ENDINGS.map((ending) => file + ending)).filter((file) => !fs.existsSync(file));
}

/** Finds esbuild: the project's own, or the one that tsx brings along. */
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

type Esbuild = typeof import("esbuild");

export async function loadEsbuild(): Promise<Esbuild> {
  const require = createRequire(import.meta.url);
  const places = [() => require, () => createRequire(require.resolve("tsx"))];
  for (const place of places) {
    try {
      const module = (await import(pathToFileURL(place().resolve("esbuild")).href)) as Esbuild & { default?: Esbuild };
      return module.default ?? module;
    } catch {
      // esbuild was not found here. Try the next location.
    }
  }
  throw new Error("esbuild is not installed: npm install --save-dev esbuild");
}

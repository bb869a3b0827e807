import * as path from "node:path";
import { build } from "esbuild";
import { expect, test } from "vitest";
import { runLayerOf } from "../../runtime/sources/layers.ts";

test("importing the package loads only what a patched build contains", async () => {
  const { metafile } = await build({
    absWorkingDir: path.join(import.meta.dirname, "../.."),
    entryPoints: ["index.ts"],
    bundle: true,
    write: false,
    metafile: true,
    format: "esm",
    platform: "node",
    packages: "external",
    logLevel: "silent",
    plugins: [
      {
        name: "static imports only",
        setup: (plugin) =>
          plugin.onResolve({ filter: /./ }, ({ kind }) => (kind === "dynamic-import" ? { external: true } : null)),
      },
    ],
  });
  expect(Object.keys(metafile.inputs).filter((file) => runLayerOf(file) === undefined)).toEqual(["index.ts"]);
});

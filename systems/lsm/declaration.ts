import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "lsm",
  entryPoints: { "seedbed/lsm": "node" },
  node: { imports: ["systems/storage/node"] },
  monitorImports: [
    "systems/kit/checksum.ts",
    "systems/lsm/files.ts",
    "systems/lsm/log/batch.ts",
    "systems/lsm/log/header.ts",
    "systems/lsm/manifest.ts",
    "systems/lsm/options.ts",
    "systems/lsm/types.ts",
    "systems/storage/store.ts",
  ],
};

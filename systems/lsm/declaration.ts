import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "lsm",
  entryPoints: { "seedbed/lsm": "node" },
  node: { imports: ["systems/storage/node"] },
  monitorImports: ["systems", "tla"],
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "ranges",
  entryPoints: { "seedbed/ranges": ".", "seedbed/ranges/client": "node" },
  node: {},
  monitorImports: [
    "systems/ranges/collections/data.ts",
    "systems/ranges/collections/log-rows.ts",
    "systems/ranges/collections/object-rows.ts",
    "systems/ranges/collections/object-service.ts",
  ],
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "ranges",
  entryPoints: { "seedbed/ranges": ".", "seedbed/ranges/client": "node" },
  node: {},
  monitorImports: ["systems"],
};

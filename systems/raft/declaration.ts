import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "raft",
  entryPoints: { "seedbed/raft": "." },
  monitorImports: ["systems"],
};

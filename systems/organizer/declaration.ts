import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "organizer",
  entryPoints: { "seedbed/organizer": "node" },
  node: { imports: ["systems/storage/node", "runtime/files/json-document.ts"] },
};

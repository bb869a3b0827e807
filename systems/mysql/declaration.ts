import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "mysql",
  entryPoints: { "seedbed/mysql": ".", "seedbed/mysql/node": "node" },
  node: { imports: ["runtime/files/json-document.ts"] },
  packages: { mysql2: { from: "3.27.0", below: "4.0.0", install: "3" } },
};

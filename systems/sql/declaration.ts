import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "sql",
  entryPoints: { "seedbed/sql": ".", "seedbed/sql/node": "node" },
  node: { imports: ["systems/ranges/node/defaults.ts", "systems/ranges/node/engine.ts"], hasGuest: true },
  scenarios: { imports: ["runtime/guests", "servers", "systems/sql/node/parser.ts"] },
};

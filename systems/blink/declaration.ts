import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "blink",
  entryPoints: { "seedbed/blink": "node" },
  node: { imports: ["systems/storage/node"] },
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "supervisor",
  entryPoints: { "seedbed/supervisor": "." },
  node: { imports: ["systems/etcd/node", "runtime/processes/spawn.ts"] },
};

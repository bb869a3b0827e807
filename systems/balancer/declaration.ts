import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "balancer",
  entryPoints: { "seedbed/balancer": "." },
  node: { imports: ["systems/membership/node"] },
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "crdt-store",
  node: { imports: ["systems/membership/node"] },
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "crdt",
  entryPoints: { "seedbed/crdt": "." },
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "membership",
  entryPoints: { "seedbed/membership": "." },
  node: {},
};

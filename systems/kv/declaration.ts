import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "kv",
  entryPoints: { "seedbed/kv": "." },
};

import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "transactions",
  entryPoints: { "seedbed/transactions": "." },
};

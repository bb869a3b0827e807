import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "storage",
  entryPoints: { "seedbed/level": "level" },
  node: {},
  packages: {
    "abstract-level": {
      from: "3.1.0",
      below: "4.0.0",
      install: "3",
      sharedAdvice: 'use "seedbed/lsm" or "seedbed/blink" directly (systems/storage/docs/engines.md)',
    },
  },
};

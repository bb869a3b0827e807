import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "raft",
  entryPoints: { "seedbed/raft": "." },
  monitorImports: [
    "systems/kit/decode-error.ts",
    "systems/raft/codec.ts",
    "systems/raft/message.ts",
    "systems/raft/recovery.ts",
    "systems/raft/snapshot-file.ts",
  ],
};

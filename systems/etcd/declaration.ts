import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "etcd",
  entryPoints: { "seedbed/etcd": "." },
  node: { imports: ["runtime/histogram/*.ts"], hasGuest: true },
  packages: { "@grpc/grpc-js": { from: "1.14.0", below: "2.0.0", install: "1" } },
};

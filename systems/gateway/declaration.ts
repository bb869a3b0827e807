import type { Declaration } from "../declarations.ts";

export const DECLARATION: Declaration = {
  name: "gateway",
  entryPoints: { "seedbed/gateway": "node" },
  node: { hasGuest: true },
  packages: {
    cloudevents: { from: "10.0.0", below: "11.0.0", install: "10" },
    etcd3: { from: "1.1.2", below: "2.0.0", install: "1.1.2" },
  },
  scenarios: { imports: ["runtime/guests", "servers"], areAllGuests: true },
};

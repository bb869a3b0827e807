/** The default ports of the servers that have an HTTP interface. */
export const SERVER_PORTS = {
  membership: { http: 7180, peer: 7100 },
  balancer: { http: 7280, peer: 7200 },
  "crdt-store": { http: 7380, peer: 7300 },
  ranges: { http: 7480, peer: 7400 },
} as const;

export type HttpSystem = keyof typeof SERVER_PORTS;

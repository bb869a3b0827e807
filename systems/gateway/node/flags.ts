/** The flags of `seedbed serve gateway`. */
export const GATEWAY_FLAGS = {
  etcd: "the client URLs of etcd, with commas (default http://127.0.0.1:2379)",
  prefix: "the keys in etcd that hold the configuration (default /gateway/)",
  "listen-events": "[host:]port of the events API (default 127.0.0.1:4000)",
  "listen-config": "[host:]port of the configuration API (default 127.0.0.1:4001)",
  "allow-host": "further names by which HTTP clients call this server, with commas, or * for any",
  "max-stale": "stop delivering after this time without etcd (default 10s)",
  "etcd-timeout": "give up a request to etcd after this time (default 2s)",
  "function-timeout": "give up a call of a function after this time (default 10s)",
  "drain-timeout": "time to finish deliveries after SIGTERM (default 8s)",
  backlog: "unfinished asynchronous deliveries; further events get 429 (default 10000)",
  concurrency: "asynchronous deliveries that run at once (default 64)",
  "max-body-bytes": "the largest event, and the largest response of a function (default 1048576)",
} as const;

export type GatewayFlags = { readonly [name in keyof typeof GATEWAY_FLAGS]?: string | undefined };

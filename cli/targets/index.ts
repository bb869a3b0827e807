/** The built-in targets of `seedbed live`. Each is loaded only when it is used. */
import type { LiveTarget } from "../../run/live/index.ts";

export const TARGETS: { readonly [name: string]: () => Promise<LiveTarget> } = {
  etcd: async () => (await import("./etcd.ts")).etcd,
  "serve-etcd": async () => (await import("./etcd.ts")).serveEtcd,
  redis: async () => (await import("./redis.ts")).redis,
};

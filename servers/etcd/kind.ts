/** The server kind for Seedbed's own implementation of etcd (docs/servers/guests-etcd.md). */
import type { ServerKind } from "../kind.ts";
import { CLIENT_PORT, etcd } from "./guest.ts";

export const ETCD: ServerKind = {
  title: "etcd",
  port: CLIENT_PORT,
  host: "etcd",
  detection: { ports: [CLIENT_PORT], isCluster: true },
  program: ({ definition: { argv = [] } }) => etcd({ argv }),
};

/** The client methods that the workloads need. A client of any server that speaks etcd's protocol can provide them. */
import type { EtcdClient } from "../../systems/etcd/client.ts";

export type EtcdStub = Pick<EtcdClient, "call" | "watch">;

export type StreamingStub = Pick<EtcdClient, "call" | "watch" | "stream">;

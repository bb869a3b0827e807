/** What the workloads ask of a client: any that speaks etcd's protocol can have these, whatever server answers. */
import type { EtcdClient } from "../../systems/etcd/client.ts";

export type EtcdStub = Pick<EtcdClient, "call" | "watch">;

export type StreamingStub = Pick<EtcdClient, "call" | "watch" | "stream">;

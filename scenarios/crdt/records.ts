/**
 * What stores, their replicas and their clients observe, by kind. The monitors of checkers/crdt are told of it in the
 * terms of contents.
 */
import type { REPLICA_KIND, ReplicaRecord, UPDATE_KIND, UpdateRecord } from "../../systems/crdt/index.ts";
import type { REQUEST_KIND } from "../../systems/crdt-store/client.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import type { TAP_KIND, TapRecord } from "./tap.ts";

export type CrdtRecords = {
  readonly "crdt-store": StoreRecord;
  readonly [REPLICA_KIND]: ReplicaRecord;
  readonly [UPDATE_KIND]: UpdateRecord;
  readonly [TAP_KIND]: TapRecord;
  /** The name of a request that a client makes. */
  readonly [REQUEST_KIND]: string;
};

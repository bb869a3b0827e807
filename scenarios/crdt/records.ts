/**
 * The observations that CRDT stores, their replicas and their clients publish, by kind. The scenario converts them into
 * the sets of updates that the monitors in checkers/crdt use.
 */
import type {
  REPLICA_KIND,
  ReplicaRecord,
  UPDATE_KIND,
  UpdateRecord,
} from "../../systems/crdt/replication/observation.ts";
import type { REQUEST_KIND } from "../../systems/crdt-store/client.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import type { TAP_KIND, TapRecord } from "./tap.ts";

export type CrdtRecords = {
  readonly "crdt-store": StoreRecord;
  readonly [REPLICA_KIND]: ReplicaRecord;
  readonly [UPDATE_KIND]: UpdateRecord;
  readonly [TAP_KIND]: TapRecord;
  /** The id of a request that a client sends. */
  readonly [REQUEST_KIND]: string;
};

/** The key-value, object and log collections: the services that run on the nodes, and their clients. */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { AnyService } from "../service.ts";
import { kvService } from "./kv-service.ts";
import { type LogServiceOptions, logService } from "./log-service.ts";
import { type ObjectServiceOptions, objectService } from "./object-service.ts";

export type { Data } from "./data.ts";
export { type KvCollection, type KvEntry, type KvScan, kvCollection } from "./kv.ts";
export {
  type LogCollection,
  type LogEntry,
  type LogPage,
  logCollection,
  type Subscription,
  TrimmedError,
} from "./logs.ts";
export { type ObjectCollection, objectCollection, type Upload } from "./objects.ts";

export type CollectionOptions = ObjectServiceOptions & LogServiceOptions;

/**
 * Returns the key-value, object and log services, to pass as a node's `services`. Throws RangeError for an invalid
 * option.
 */
export function collectionServices(options: CollectionOptions = {}): AnyService[] {
  refuseUnknown("collectionServices", options, { names: "archiveUs keepUs tailBytes uploadUs" });
  return [kvService(), objectService(options), logService(options)];
}

/** `seedbed/ranges`: a sorted map that is divided into ranges, each its own Raft group. See docs/systems/ranges.md. */
export type { ReplicaView } from "../../checkers/ranges/record.ts";
export { type Bytes, bytesOfText, textOfBytes } from "../kit/byte-string.ts";
export { HybridClock, type Timestamp } from "../kit/hybrid-clock.ts";
export { type Admin, adminOf } from "./admin.ts";
export * from "./collections/index.ts";
export type { Descriptor } from "./descriptor.ts";
export { RangesError, type RangesErrorCode } from "./errors.ts";
export { KEY_BYTES_MAX, PREFIXES, type Span, wholeKey } from "./keys.ts";
export {
  type EngineOptions,
  RANGE_LIMITS,
  type RangeLimits,
  type RangeNodeOptions,
  type RouterOptions,
} from "./options.ts";
export type { NodeStatus } from "./protocols.ts";
export { openRouter } from "./router.ts";
export type { AnyService, Router } from "./service.ts";
export { type RangeNode, startRangeNode } from "./start.ts";

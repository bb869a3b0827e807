/**
 * `seedbed/ranges`: a sorted map that is divided into ranges, each its own Raft group. See
 * systems/ranges/docs/ranges.md.
 */
export type { ReplicaView } from "../../checkers/ranges/record.ts";
export { type Bytes, bytesOfText, textOfBytes } from "../kit/byte-string.ts";
export type { HybridClock, Timestamp } from "../kit/hybrid-clock.ts";
export { type Admin, adminOf } from "./admin.ts";
export * from "./collections/index.ts";
export type { Descriptor } from "./descriptor.ts";
export { RangesError, type RangesErrorCode } from "./errors.ts";
export { PREFIXES, type Span, wholeKey } from "./keys.ts";
export type { EngineOptions, RangeLimits, RangeNodeOptions, RouterOptions } from "./options.ts";
export type { NodeStatus } from "./protocols.ts";
export { openRouter } from "./router.ts";
export type { AnyService, Router } from "./service.ts";
export { type RangeNode, startRangeNode } from "./start.ts";

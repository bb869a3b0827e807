/** The configuration and components shared by all replicas on a node. */
import type { RangeReadRecord, RangeStateRecord, RangeWriteRecord } from "../../checkers/ranges/record.ts";
import type { Channel, Host } from "../../sim/host.ts";
import type { HybridClock } from "../kit/hybrid-clock.ts";
import type { RaftOptions } from "../raft/options.ts";
import type { ServedSpans } from "./served-spans.ts";
import type { Engine } from "./engine/engine.ts";
import type { RangeLimits } from "./options.ts";
import type { NodeStatus } from "./protocols.ts";
import type { DiskReserve } from "./disk-reserve.ts";
import type { RangeRouter } from "./router.ts";
import type { Services, StateCodec } from "./state.ts";
import type { Wire } from "./wire.ts";

export type NodeContext = {
  readonly host: Host;
  readonly name: string;
  /** True if this node is a single-node embedded cluster (see sole.ts). */
  readonly isSole: boolean;
  readonly hasEarlyElections: boolean;
  readonly limits: RangeLimits;
  readonly raft: RaftOptions;
  readonly services: Services;
  readonly codec: StateCodec;
  readonly clock: HybridClock;
  readonly router: RangeRouter;
  readonly wire: Wire;
  readonly servedSpans: ServedSpans;
  readonly reserve: DiskReserve;
  readonly reads: Channel<RangeReadRecord>;
  readonly writes: Channel<RangeWriteRecord>;
  readonly states: Channel<RangeStateRecord>;
  /** The node's storage engine, set before the first replica starts. Null if all rows are kept in memory. */
  engine: Engine | null;
  /** The status of the cluster's nodes, from the metadata range's response to this node's latest report. */
  nodes: readonly NodeStatus[];
};

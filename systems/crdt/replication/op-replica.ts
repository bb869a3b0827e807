/**
 * `OpReplica`, which replicates by operations. replica.ts has the code that it shares with delta replication, and
 * operations.ts has its protocol.
 */
import { refuseUnknown } from "../../../sim/unknown-options.ts";
import type { Host } from "../../../sim/host.ts";
import type { ModeKind } from "./mode.ts";
import { Operations } from "./operations.ts";
import { type CommonOptions, Replica } from "./replica.ts";
import type { ReplicaHost } from "./replica-host.ts";
import { BASE_NAMES, limitOf, type RequiredOptions } from "./options.ts";

export type OpReplicaOptions<S, O> = CommonOptions<S, O> & {
  /** Maximum operations buffered for unresponsive peers. Default: 1,000. */
  readonly operationCountMax: number;
  /** Maximum operations held back until their dependencies arrive. Default: 1,000. */
  readonly holdBackCountMax: number;
};

/** A durable replica of one object that replicates operations in causal order. */
export class OpReplica<S, O> extends Replica<S, O> {
  /**
   * This overload cannot be called. It exists because TypeScript requires one signature that is compatible with
   * `Replica.start`.
   */
  static override start(host: never, options: never): never;
  /** Recovers from disk and starts replicating. */
  static override start<S, O>(
    host: ReplicaHost,
    options: RequiredOptions<S, O> & Partial<OpReplicaOptions<S, O>>,
  ): Promise<OpReplica<S, O>>;
  static override async start<S, O>(
    host: ReplicaHost,
    options: RequiredOptions<S, O> & Partial<OpReplicaOptions<S, O>>,
  ): Promise<OpReplica<S, O>> {
    refuseUnknown("OpReplica", options, { names: `${BASE_NAMES} trimming operationCountMax holdBackCountMax` });
    const countMax = limitOf("operationCountMax", options.operationCountMax ?? 1_000);
    const holdBackCountMax = limitOf("holdBackCountMax", options.holdBackCountMax ?? 1_000);
    const kind: ModeKind<S, O> = {
      name: "operations",
      create: (parts) => new Operations(parts, { peers: parts.peers.names, countMax, holdBackCountMax }),
    };
    return await Replica.load(host as Host, options, (loaded, all) => new OpReplica(host as Host, all, kind, loaded));
  }
}

/** Feeds the protocol monitor, and demands that replicas converge after healing before anybody writes again. */
import type { ProtocolOptions, Tuning } from "../../checkers/crdt/protocol/boot.ts";
import { CodecMonitor, type FramedCodec } from "../../checkers/crdt/protocol/codec.ts";
import { type BootMonitor, ProtocolMonitor } from "../../checkers/crdt/protocol/monitor.ts";
import { findUnrest } from "../../checkers/crdt/protocol/rest.ts";
import type { Probe } from "../../checkers/crdt/protocol/step.ts";
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Listeners, Monitor } from "../../checkers/monitor.ts";
import { hasSlack, listenTo, ruleSetOf, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import { REPLICA_KIND, type ReplicaRecord, UPDATE_KIND } from "../../systems/crdt/index.ts";
import { RETRY_ROUNDS as DELTA_RETRY_ROUNDS } from "../../systems/crdt/replication/delta-log.ts";
import { COMPARING_SHARE } from "../../systems/crdt/replication/keyed-replica.ts";
import { RETRY_ROUNDS as OP_RETRY_ROUNDS, RELAY_ROUNDS } from "../../systems/crdt/replication/op-log.ts";
import { RETRY_ROUNDS as PUSH_RETRY_ROUNDS } from "../../systems/crdt/replication/push-queue.ts";
import { IDLE_ROUNDS_MAX } from "../../systems/crdt/replication/transfer.ts";
import { sha256 } from "../../systems/crdt/types/sha256.ts";
import { ByteWriter } from "../../systems/kit/bytes.ts";
import { FRAME_HEADER, frame } from "../../systems/kit/frame.ts";
import type { CrdtRecords } from "./records.ts";
import { survivorsOf } from "./survivors.ts";
import { TAP_KIND } from "./tap.ts";

const CONVERGED_US_MAX = 5_000_000;

/** How the replicas of a run are configured and watched. */
export type Replication = Omit<ProtocolOptions, "bucketOf"> & { readonly isWatchedClosely: boolean };

export function withProtocolMonitor(
  watch: Watch,
  { timeOf }: CrdtSpec,
  control: Control,
  replication: Replication,
  options: WatchOptions,
): Watch {
  if (!options.hasMonitors) return watch;
  const buckets = new Map<string, number>();
  const protocol = new ProtocolMonitor({
    ...replication,
    ...ruleSetOf(control, options),
    ...(hasSlack(options) && { tuning: tuningOf(replication) }),
    bucketOf: (key) => buckets.get(key) ?? buckets.set(key, bucketOf(key)).get(key)!,
  });
  if (control.world.isCopying)
    control.network.watchDatagrams((_host, _type, sent, _from, _to, got) => protocol.copied(Object(sent), Object(got)));
  const boots = new Map<string, BootMonitor>();
  const incarnations = new Map<string, number>();
  const isClose = replication.isWatchedClosely;
  let steps = 0;
  const store = (record: StoreRecord, boot: BootMonitor): void => {
    if (record.kind !== "update" && record.kind !== "acknowledged") return;
    const { actor, sequence } = record.id;
    const key = actor.slice(0, Math.max(0, actor.lastIndexOf("|")));
    if (record.kind === "acknowledged") boot.copies.resolved(key, sequence);
    else boot.made(key, sequence, record.copies, timeOf?.({ told: (record.told ?? null) as PlainJson }) ?? 0);
  };
  // Only the observations of its start come before the probe of a boot.
  const starts: ReplicaRecord[] = [];
  const observations: Listeners<CrdtRecords> = {
    [REPLICA_KIND]: (record, { host, incarnation }) => {
      if (incarnations.get(host) === incarnation) boots.get(host)!.observations?.observed(record);
      else starts.push(record);
    },
  };
  const monitor: Monitor<CrdtRecords> = {
    name: "crdt-protocol",
    violations: protocol.violations,
    judged: () => steps,
    listens: {
      [TAP_KIND]: (record, { host, incarnation }) => {
        steps += 1;
        if ("step" in record) return boots.get(host)!.step(record.step);
        incarnations.set(host, incarnation);
        boots.set(host, protocol.follow(host, incarnation, record.probe, isClose ? starts.splice(0) : undefined));
      },
      "crdt-store": (record, { host }) => store(record, boots.get(host)!),
      [UPDATE_KIND]: (record, { host }) => boots.get(host)!.reached(record),
      // Every observation costs an encoding of the whole state.
      ...(isClose ? observations : {}),
    },
  };
  const { monitors } = watchMonitors(control, [], options, [monitor, codecMonitor(isClose)]);
  return { ...watch, monitors: [...(watch.monitors ?? []), ...monitors] };
}

function tuningOf({ mode }: Replication): Tuning {
  const retryRounds = { deltas: DELTA_RETRY_ROUNDS, operations: OP_RETRY_ROUNDS, keyed: PUSH_RETRY_ROUNDS }[mode];
  return { retryRounds, relayRounds: RELAY_ROUNDS, idleRoundsMax: IDLE_ROUNDS_MAX, comparingShare: COMPARING_SHARE };
}

/** As the protocol defines it, and not as the replica computes it: the first 12 bits of the encoded key's SHA-256. */
function bucketOf(key: string): number {
  const writer = new ByteWriter();
  writer.text(key);
  return new DataView(sha256(writer.finish()).slice(0, 2).buffer).getUint16(0) >> 4;
}

function codecMonitor(isAltering: boolean): Monitor<CrdtRecords> {
  const monitor = new CodecMonitor(isAltering);
  let codec: FramedCodec;
  const listens: Listeners<CrdtRecords> = {
    [TAP_KIND]: (record) => {
      if ("codec" in record) codec = { ...record.codec, seal: frame, unseal: (bytes) => bytes.subarray(FRAME_HEADER) };
      else for (const { message } of record.step.sent) monitor.sent(codec, message);
    },
  };
  return { name: "crdt-codec", violations: monitor.violations, listens };
}

/** The survivors run, agree, and have nothing left to store, send or deliver. */
export function converged(control: Control, context: ScenarioContext): Eventually {
  const { nodes } = context;
  const probes = new Map<string, Probe>();
  listenTo<CrdtRecords>(
    control,
    {
      [TAP_KIND]: (record, { host }) => void ("probe" in record && probes.set(host, record.probe)),
      "host.down": (host) => void probes.delete(host),
    },
    nodes,
  );
  const pending = (): string | null =>
    findUnrest(new Map(survivorsOf(context).map((node) => [node, probes.get(node)?.status() ?? null])), nodes.length);
  return { name: "crdt-converged", withinUs: CONVERGED_US_MAX, pending };
}

/**
 * Connects the protocol monitor to a run, and requires the replicas to converge after healing, before any client writes
 * again.
 */
import type { ProtocolOptions } from "../../checkers/crdt/protocol/boot.ts";
import { CodecMonitor, type FramedCodec } from "../../checkers/crdt/protocol/codec.ts";
import { type BootMonitor, ProtocolMonitor } from "../../checkers/crdt/protocol/monitor.ts";
import { findNonQuiescence } from "../../checkers/crdt/protocol/quiescence.ts";
import type { Message, Probe, Step } from "../../checkers/crdt/protocol/step.ts";
import type { CrdtSpec } from "../../checkers/crdt/record.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Listeners, Monitor } from "../../checkers/monitor.ts";
import { listenTo, watchMonitors } from "../../run/monitors.ts";
import type { Eventually, ScenarioContext, Watch, WatchOptions } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import { UPDATE_KIND } from "../../systems/crdt/replication/observation.ts";
import { RETRY_ROUNDS as DELTA_RETRY_ROUNDS } from "../../systems/crdt/replication/delta-log.ts";
import { RETRY_ROUNDS as OP_RETRY_ROUNDS, RELAY_ROUNDS } from "../../systems/crdt/replication/op-log.ts";
import { RETRY_ROUNDS as PUSH_RETRY_ROUNDS } from "../../systems/crdt/replication/push-queue.ts";
import { IDLE_ROUNDS_MAX } from "../../systems/crdt/replication/transfer.ts";
import { FRAME_HEADER, frame } from "../../systems/kit/frame.ts";
import type { CrdtRecords } from "./records.ts";
import { survivorsOf } from "./survivors.ts";
import { TAP_KIND } from "./tap.ts";

const CONVERGED_US_MAX = 5_000_000;
const WAITS = [DELTA_RETRY_ROUNDS, OP_RETRY_ROUNDS, PUSH_RETRY_ROUNDS, RELAY_ROUNDS, IDLE_ROUNDS_MAX];
/**
 * The longest deliberate wait of a replica, in rounds, on which the progress deadlines are based. It is clamped, so
 * that changing the replicas' constants can neither make the deadlines too tight nor disable them.
 */
const WAIT_ROUNDS_MAX = Math.min(32, Math.max(8, ...WAITS));

/** The replication settings of a run that the protocol monitor needs. `isWatchedClosely` turns on the slower checks. */
export type Replication = Omit<ProtocolOptions, "waitRoundsMax"> & { readonly isWatchedClosely: boolean };

export function watchProtocol(
  { timeOf }: CrdtSpec,
  control: Control,
  replication: Replication,
  options: WatchOptions,
): Watch {
  const protocol = new ProtocolMonitor({
    ...replication,
    waitRoundsMax: WAIT_ROUNDS_MAX,
  });
  if (control.world.config.isCopying)
    control.network.watchDatagrams((_host, _type, sent, _from, _to, got) => protocol.copied(Object(sent), Object(got)));
  const boots = new Map<string, BootMonitor>();
  let steps = 0;
  const store = (record: StoreRecord, boot: BootMonitor): void => {
    if (record.kind !== "update" && record.kind !== "acknowledged") return;
    const { actor, sequence } = record.id;
    const key = actor.slice(0, Math.max(0, actor.lastIndexOf("|")));
    if (record.kind === "acknowledged") boot.copies.resolved(key, sequence);
    else
      boot.made(key, sequence, {
        copies: record.copies,
        time: timeOf?.({ told: (record.told ?? null) as PlainJson }) ?? 0,
      });
  };
  const monitor: Monitor<CrdtRecords> = {
    name: "crdt-protocol",
    violations: protocol.violations,
    judged: () => steps,
    listens: {
      [TAP_KIND]: (record, { host, incarnation, timeUs }) => {
        steps += 1;
        if ("probe" in record) boots.set(host, protocol.follow(host, incarnation, record.probe));
        else boots.get(host)!.step(record.step as Step<Message>, control.host(host).clock.monotonicUs(timeUs));
      },
      "crdt-store": (record, { host }) => store(record, boots.get(host)!),
      [UPDATE_KIND]: ({ key, sequence, stage }, { host }) => {
        if (stage === "durable") boots.get(host)!.stored(key, sequence);
      },
    },
  };
  const { monitors } = watchMonitors(control, [], options, [monitor, codecMonitor(replication.isWatchedClosely)]);
  return { monitors };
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

/**
 * Returns the liveness condition "crdt-converged": all surviving replicas are running, have the same updates, and have
 * nothing left to store, send or deliver.
 */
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
    findNonQuiescence(
      new Map(survivorsOf(context).map((node) => [node, probes.get(node)?.status() ?? null])),
      nodes.length,
    );
  return { name: "crdt-converged", withinUs: CONVERGED_US_MAX, pending };
}

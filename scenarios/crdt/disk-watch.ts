/**
 * Adds the monitor "crdt-disks" to a run. It checks that the disks of the stores really hold the updates that the
 * stores claim to be durable.
 */
import { type Contents, FOLDER, nameOf, uniteInto, type UpdateId } from "../../checkers/crdt/contents.ts";
import { type DiskImage, DiskMonitor, type DiskState } from "../../checkers/crdt/disk-monitor.ts";
import type { Sent } from "../../checkers/crdt/protocol/step.ts";
import type { Listeners, Monitor } from "../../checkers/monitor.ts";
import type { Control } from "../../sim/control.ts";
import { REPLICA_KIND, type ReplicaRecord } from "../../systems/crdt/replication/observation.ts";
import { DurableImageReader, type DurableState } from "../../systems/crdt/replication/durable-image.ts";
import { ActorNames } from "../../systems/crdt-store/actor-names.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import { contentsOf, contentsOfCounts } from "./history.ts";
import type { CrdtRecords } from "./records.ts";
import { type Message, TAP_KIND } from "./tap.ts";
import { watchMonitors } from "../../run/monitors.ts";
import type { CrdtContext } from "./settings.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";

type Image = DiskImage & { readonly paths: readonly string[]; readonly stored: readonly DurableState[] };
type LastRead = { readonly version: number; readonly image: Image; readonly reader: DurableImageReader };
type Taken = { readonly id: UpdateId; readonly copies: number; readonly claim: Contents };

/**
 * Maps a replica's probe to a function that returns the durable content of its disk, or null if the disk was damaged.
 * Explanations of failures use this.
 */
export const DISKS: WeakMap<object, () => Image | null> = new WeakMap();

/** Returns the monitor "crdt-disks", which compares the stores' durability claims with their disks. */
export function watchDisks(control: Control, context: CrdtContext, options: WatchOptions): Watch {
  const disks = new DiskWatch(control, context);
  const steps: Listeners<CrdtRecords> = { [REPLICA_KIND]: (record, { host }) => disks.step(host, record) };
  const monitor: Monitor<CrdtRecords> = {
    name: "crdt-disks",
    violations: disks.monitor.violations,
    listens: {
      "crdt-store": (record, { host }) => disks.store(host, record),
      [TAP_KIND]: (record, { host }) => {
        if ("step" in record) disks.sent(host, record.step.sent);
        else DISKS.set(record.probe, () => disks.diskOf(host));
      },
      // Check every state change only in closely watched runs, because each check encodes the whole state.
      ...(context.settings.isWatchedClosely ? steps : {}),
    },
  };
  const { monitors } = watchMonitors(control, [], options, [monitor]);
  return { monitors };
}

class DiskWatch {
  readonly monitor: DiskMonitor = new DiskMonitor();
  readonly #control: Control;
  readonly #nodes: readonly string[];
  /** The updates that a store has made but not yet acknowledged, by id. */
  readonly #taken: Map<string, Taken> = new Map();
  readonly #images: Map<string, LastRead> = new Map();
  readonly #names: ActorNames = new ActorNames();
  readonly #states: WeakMap<DurableState, DiskState> = new WeakMap();
  /**
   * True in runs that check every state change. Only those runs call `step`, so only they need the full states stored
   * on a disk.
   */
  readonly #isClose: boolean;

  constructor(control: Control, { nodes, settings }: CrdtContext) {
    this.#isClose = settings.isWatchedClosely;
    this.#control = control;
    this.#nodes = nodes;
  }

  store(host: string, record: StoreRecord): void {
    if (record.kind !== "update" && record.kind !== "acknowledged") return;
    const id = { actor: record.id.actor, counter: record.id.sequence };
    const name = nameOf(id);
    if (record.kind === "update") {
      // The journal preserves order, so acknowledging this update also claims that all updates held before it are
      // durable.
      const claim = new Map(contentsOf(record.held));
      uniteInto(claim, new Map([[id.actor, [1, id.counter]]]));
      this.#taken.set(name, { id, copies: record.copies, claim });
      return;
    }
    const taken = this.#taken.get(name);
    if (taken === undefined) return;
    this.#taken.delete(name);
    const disk = this.diskOf(host);
    if (disk !== null) this.monitor.claimed(host, "acknowledged", taken.claim, disk);
    if (taken.copies === 0) return;
    const others = this.#nodes.filter((node) => node !== host).map((node) => this.diskOf(node));
    this.monitor.copied(host, id, taken.copies, others);
  }

  /**
   * Checks the acknowledgements that a keyed replica sends against its disk. Other replicas are checked against their
   * durable version vector, which a keyed replica does not expose.
   */
  sent(host: string, sent: readonly Sent[]): void {
    for (const { to, message } of sent as readonly Sent<Message>[]) {
      if (message.type !== "have" || !("acks" in message)) continue;
      const disk = this.diskOf(host);
      if (disk === null) continue;
      for (const { key, count } of message.acks) {
        const actor = this.#actorOf(key, `${to}#${message.of}`);
        if (count > 0) this.monitor.claimed(host, `told ${to} of`, new Map().set(actor, [1, count]), disk);
      }
    }
  }

  step(host: string, { key, seen, durable, stateHash }: ReplicaRecord): void {
    this.monitor.reached({ key, holds: contentsOfCounts(key, seen), state: stateHash });
    const disk = this.diskOf(host);
    if (disk === null) return;
    this.monitor.claimed(host, "counts as durable", contentsOfCounts(key, durable), disk);
    this.monitor.stored(host, disk);
  }

  /**
   * Returns the durable content of a host's disk. Returns null if the disk was damaged or has falsely reported writes
   * as durable, because the replica is then not to blame for missing data.
   */
  diskOf(host: string): Image | null {
    const { disk } = this.#control.host(host);
    if (disk.hasLastingHarm || disk.hasFalseClaims) return null;
    const version = disk.durableVersion;
    const known = this.#images.get(host);
    if (known?.version === version) return known.image;
    const reader = known?.reader ?? new DurableImageReader();
    // Read only the CRDT folder, because other systems on the host have journals with the same file names.
    const files = disk.durableView().filter(({ path }) => path.startsWith(FOLDER));
    const { seen, states } = reader.read(files);
    const holds = new Map<string, readonly number[]>();
    for (const [key, clock] of seen)
      clock.forEach((actor, counter) => void holds.set(this.#actorOf(key, actor), [1, counter]));
    const image = {
      holds,
      paths: files.map(({ path }) => path),
      stored: states,
      states: this.#isClose ? states.map((state) => this.#stateOf(state)) : [],
    };
    this.#images.set(host, { version, image, reader });
    return image;
  }

  #stateOf(durable: DurableState): DiskState {
    const { key, seen, stateHash: state } = durable;
    if (!this.#states.has(durable)) this.#states.set(durable, { key, holds: contentsOf(seen, key), state });
    return this.#states.get(durable)!;
  }

  #actorOf(key: string, actor: string): string {
    return key === "" ? actor : this.#names.within(key, actor);
  }
}

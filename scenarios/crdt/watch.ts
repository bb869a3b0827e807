/**
 * Monitors a group of CRDT stores through their internal observations: the updates that each store held, made and
 * acknowledged, and the values that it returned.
 */
import { keyOfContents, sizeOfContents, type UpdateId } from "../../checkers/crdt/contents.ts";
import { DurabilityMonitor } from "../../checkers/crdt/durability.ts";
import { findBrokenLaw, type Lattice } from "../../checkers/crdt/lattice.ts";
import { judgeDeclined } from "../../checkers/crdt/declined.ts";
import {
  type CrdtSpec,
  type DeclinedRecord,
  type ReadRecord,
  UpdateIndex,
  type UpdateRecord,
} from "../../checkers/crdt/record.ts";
import { ReplicaMonitor } from "../../checkers/crdt/replica-monitor.ts";
import { checkReplicas } from "../../checkers/crdt/replicas.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Monitor } from "../../checkers/monitor.ts";
import type { Verdict } from "../../checkers/verdict.ts";
import type { Control } from "../../sim/control.ts";
import { REPLICA_KIND, type ReplicaRecord, UPDATE_KIND } from "../../systems/crdt/replication/observation.ts";
import type { Backend } from "../../systems/crdt-store/backend.ts";
import type { StoreRecord } from "../../systems/crdt-store/server.ts";
import { invalidVerdict, validVerdict } from "../../run/checks.ts";
import { type MonitorWatch, watchMonitors } from "../../run/monitors.ts";
import { mergeWatches } from "../../run/merge-watches.ts";
import { watchDisks } from "./disk-watch.ts";
import { contentsOf, contentsOfCounts, declinedOf, ownUpdateOf, updateOf } from "./history.ts";
import { watchNames } from "./name-watch.ts";
import type { CrdtRecords } from "./records.ts";
import type { CrdtContext } from "./settings.ts";
import { plainDecoded, shown } from "./states.ts";
import { survivorsOf } from "./survivors.ts";
import { TAP_KIND } from "./tap.ts";
import { markWaste } from "./waste.ts";
import type { Watch, WatchOptions } from "../../run/scenario.ts";

/**
 * The fault targets that plans may name. "laggard" is the live store that holds the fewest updates, and "writer" is the
 * one that has made the most.
 */
export const STORE_TARGETS = ["laggard", "writer"] as const;

const STATE_LENGTH_MAX = 300;
/** The state is sampled once in this many reads. The join laws are checked on the last `STATES_MAX` samples. */
const STATES_EVERY = 8;
const STATES_MAX = 3;

export function watchStores(spec: CrdtSpec): (control: Control, context: CrdtContext, options: WatchOptions) => Watch {
  return (control, context, options) => {
    markWaste(control);
    return mergeWatches(
      new StoreWatch(spec, control, context, options).watch(),
      options.hasMonitors && watchDisks(control, context, options),
      options.hasMonitors && watchNames(control, options),
    );
  };
}

class StoreWatch {
  readonly #spec: CrdtSpec;
  readonly #control: Control;
  readonly #context: CrdtContext;
  readonly #options: WatchOptions;
  readonly #durability: DurabilityMonitor = new DurabilityMonitor();
  readonly #steps: ReplicaMonitor = new ReplicaMonitor();
  /** The most recent encoded states sampled from reads, on which the join laws are checked at the end of the run. */
  readonly #states: Uint8Array[] = [];
  #lattice: Lattice | null = null;
  readonly #updates: UpdateRecord[] = [];
  readonly #reads: ReadRecord[] = [];
  readonly #declined: DeclinedRecord[] = [];
  /** The latest read of each replica. It is cleared whenever any replica makes an update. */
  readonly #last: Map<string, ReadRecord> = new Map();
  /** For each replica, the number of times that its disk had suffered lasting damage as of its previous boot. */
  readonly #damageCounts: Map<string, number> = new Map();
  /** The replicas whose latest boot found new disk damage. Their next boot is also excused for lost updates. */
  readonly #recentlyDamaged: Set<string> = new Set();
  readonly #sizes: Map<string, number>;
  readonly #taken: Map<string, number>;
  readonly #monitors: MonitorWatch["monitors"];
  /** The total number of restarts of all replicas. */
  #reboots = 0;

  constructor(spec: CrdtSpec, control: Control, context: CrdtContext, options: WatchOptions) {
    this.#spec = spec;
    this.#control = control;
    this.#context = context;
    this.#options = options;
    this.#sizes = new Map(context.nodes.map((node) => [node, 0]));
    this.#taken = new Map(context.nodes.map((node) => [node, 0]));
    this.#monitors = watchMonitors(control, [], options, [this.#durabilityMonitor(), this.#stepsMonitor()]).monitors;
  }

  get #isClose(): boolean {
    return this.#options.hasMonitors && this.#context.settings.isWatchedClosely;
  }

  watch(): Watch {
    const monitors = [
      { name: "crdt-replicas", verdict: () => this.#checkReads() },
      { name: "crdt-declined", verdict: () => this.#checkDeclined() },
      ...this.#monitors,
      { name: "crdt-lattice", verdict: () => this.#checkLattice() },
    ];
    return {
      targets: { laggard: () => this.#extreme(this.#sizes, -1), writer: () => this.#extreme(this.#taken, 1) },
      ...(this.#options.hasMonitors ? { monitors } : {}),
      states: {
        "crdt-store": (record: StoreRecord) => ({
          step: record.kind,
          ...(record.kind === "acknowledged" ? {} : { held: sizeOfContents(contentsOf(record.held)) }),
        }),
      },
      counts: () => ({
        updates: this.#updates.length,
        reboots: this.#reboots,
        inheritances: this.#updates.filter(({ call }) => call.f === "inherit").length,
      }),
    };
  }

  /**
   * Returns the monitor "crdt-durability". Its listener also records the updates, reads and declined calls for the
   * checks at the end of the run.
   */
  #durabilityMonitor(): Monitor<CrdtRecords> {
    const stores = new Map<string, Backend>();
    return {
      name: "crdt-durability",
      violations: this.#durability.violations,
      listens: {
        "crdt-store": (record, { host }) => this.#observe(host, record),
        [TAP_KIND]: (record, { host }) => void ("probe" in record && stores.set(host, record.probe)),
        [UPDATE_KIND]: (record, { host }) => {
          const update = ownUpdateOf(record, stores.get(host)!);
          if (update !== null) this.#updates.push(update);
        },
      },
      judged: () => this.#updates.length,
      finish: () => this.#checkEnd(),
    };
  }

  #stepsMonitor(): Monitor<CrdtRecords> {
    return {
      name: "crdt-steps",
      violations: this.#steps.violations,
      // Only closely watched runs check every state change, because each check encodes the whole state.
      listens: this.#isClose ? { [REPLICA_KIND]: (record) => this.#step(record) } : {},
      judged: () => this.#updates.length,
    };
  }

  #observe(replica: string, record: StoreRecord): void {
    if (record.kind === "acknowledged") {
      this.#durability.observe({ kind: "acknowledged", id: nameOfUpdate(record.id) });
      return;
    }
    const holds = contentsOf(record.held);
    this.#sizes.set(replica, sizeOfContents(holds));
    if (record.kind === "boot") {
      const damageCount = this.#control.host(replica).disk.lastingHarm.length;
      const isNewlyDamaged = damageCount > (this.#damageCounts.get(replica) ?? 0);
      // New damage may have hit the files that this boot has just written, in which case the loss shows only at the
      // next boot.
      const isHarmed = isNewlyDamaged || this.#recentlyDamaged.has(replica);
      if (isNewlyDamaged) this.#recentlyDamaged.add(replica);
      else this.#recentlyDamaged.delete(replica);
      if (this.#damageCounts.has(replica)) this.#reboots += 1;
      this.#damageCounts.set(replica, damageCount);
      const show = (state: Uint8Array): string =>
        shown(
          plainDecoded(() => record.decode(state)),
          STATE_LENGTH_MAX,
        );
      this.#lattice = record.join && { join: record.join, show };
      this.#durability.observe({ kind: "boot", replica, holds, isHarmed });
    } else if (record.kind === "update") {
      const update = updateOf(replica, record);
      this.#taken.set(replica, (this.#taken.get(replica) ?? 0) + 1);
      this.#last.clear();
      this.#durability.observe({ kind: "update", replica, id: update.id, saw: holds, copies: record.copies });
      this.#updates.push(update);
    } else if (record.kind === "declined") {
      this.#declined.push(declinedOf(replica, record));
    } else {
      const { value, state, trimmed } = record;
      const read = { replica, holds, value: value as PlainJson, state, trimmed, timeUs: this.#control.nowUs };
      this.#reads.push(read);
      if (this.#isClose && this.#reads.length % STATES_EVERY === 0) this.#keep(record.encoded());
      this.#last.set(replica, read);
    }
  }

  #step(record: ReplicaRecord): void {
    const { host, incarnation, key, seen, durable, trimmed, stateHash } = record;
    const step = {
      replica: host,
      incarnation,
      key,
      trimmed,
      state: stateHash,
      inspect: () => plainDecoded(record.decoded),
    };
    const holds = contentsOfCounts(key, seen);
    const kept = contentsOfCounts(key, durable);
    this.#steps.observe({ ...step, holds, durable: kept });
    this.#durability.observe({ kind: "durable", replica: host, holds: kept });
  }

  #keep(encoded: Uint8Array | null): void {
    if (encoded !== null) this.#states.push(encoded);
    if (this.#states.length > STATES_MAX) this.#states.shift();
  }

  #checkLattice(): Verdict {
    const broken = this.#lattice && findBrokenLaw(this.#lattice, this.#states);
    if (broken !== null) return invalidVerdict("crdt-lattice", this.#states.length, broken.split("\n"));
    return validVerdict("crdt-lattice", this.#states.length);
  }

  #checkReads(): Verdict {
    return checkReplicas({ updates: this.#updates, unanswered: [], reads: this.#reads }, this.#spec);
  }

  #checkDeclined(): Verdict {
    const index = new UpdateIndex(this.#updates);
    const wrong = this.#declined.flatMap((declined) => judgeDeclined(declined, index, this.#spec) ?? []);
    if (wrong.length === 0) return validVerdict("crdt-declined", this.#declined.length);
    return invalidVerdict("crdt-declined", this.#declined.length, wrong.slice(0, 5));
  }

  /**
   * Checks at the end of the run that no durable update was lost. It needs a read of every survivor after the last
   * update, all with the same updates. A run without such reads has already failed another check.
   */
  #checkEnd(): void {
    const { violations } = this.#durability;
    const survivors = survivorsOf(this.#context);
    const first = [...this.#last.values()][0];
    const keys = new Set([...this.#last.values()].map(({ holds }) => keyOfContents(holds)));
    const hasEnded = survivors.every((node) => this.#last.has(node)) && keys.size === 1;
    if (violations.length > 0 || !hasEnded) return;
    for (const node of this.#context.nodes) if (!survivors.includes(node)) this.#durability.lose(node);
    // `first` exists, because `hasEnded` implies that there is at least one read.
    const lost = this.#durability.judgeEnd(first!.replica, first!.holds);
    if (lost !== null) violations.push({ message: lost });
  }

  /**
   * Returns a list with the live replica that has the smallest (sign -1) or largest (sign 1) number. The list is empty
   * if all replicas are down.
   */
  #extreme(numbers: ReadonlyMap<string, number>, sign: 1 | -1): string[] {
    const live = [...numbers].filter(([node]) => this.#control.stateOf(node) !== "down");
    live.sort((a, b) => sign * (b[1] - a[1]) || (a[0] < b[0] ? -1 : 1));
    return live.slice(0, 1).map(([node]) => node);
  }
}

function nameOfUpdate({ actor, sequence }: { readonly actor: string; readonly sequence: number }): UpdateId {
  return { actor, counter: sequence };
}

/**
 * Checks each node's files against the in-memory state of the first replica that applied the same log entry. When Raft
 * reports a snapshot, the durable files must hold exactly the rows of that state. The storage engine must keep no data
 * that belongs to no replica.
 */
import type { Monitor } from "../../checkers/monitor.ts";
import type { RangeNodeRecord, RangeReplicaRecord, RangeStateRecord } from "../../checkers/ranges/record.ts";
import type { RangeRecords } from "../../checkers/ranges/records.ts";
import type { Control } from "../../sim/control.ts";
import { arrayOfBytes } from "../../systems/kit/byte-string.ts";
import { getU32 } from "../../systems/kit/bytes.ts";
import { unseal } from "../../systems/kit/sealed.ts";
import { decode, encode } from "../../systems/kit/shape.ts";
import { type FileCopy, inspectLsm, type ReadSpan } from "../../systems/lsm/inspect.ts";
import { markerAt } from "../../systems/raft/stored-state.ts";
import {
  endOf,
  HEAD,
  HEADS,
  NO_VALUE,
  PENDING,
  prefixOf,
  ROWS,
  SPACE_BYTES,
  type Space,
  type StoredHead,
} from "../../systems/ranges/engine/layout.ts";
import { isPending } from "../../systems/ranges/engine/stored-rows.ts";
import { FOLDER, REGISTRY_PATH, WITH_ENGINE } from "../../systems/ranges/registry.ts";
import type { AnyService } from "../../systems/ranges/service.ts";
import type { Item } from "../../systems/ranges/sorted-rows.ts";
import { FRONT, type RangeState, type Services } from "../../systems/ranges/state.ts";
import { DiskFindings, differenceOf, type Entries } from "../raft/disk-findings.ts";
import type { GroupRecords } from "../raft/group-monitors.ts";

type Records = RangeRecords & GroupRecords;
type State = { readonly front: Uint8Array; readonly items: readonly Item[] };
type Stored = {
  readonly read: ReadSpan;
  readonly heads: ReadonlyMap<number, StoredHead>;
  readonly registry: ReturnType<typeof WITH_ENGINE.read>;
};

export class RangesStoredMonitor extends DiskFindings implements Monitor<Records> {
  readonly name = "ranges-stored";
  readonly listens: Monitor<Records>["listens"] = {
    "ranges.state": (record) => this.#compare(record),
    "ranges.node": (record) => this.#booted(record),
    "ranges.replica": (record) => this.#registered(record),
    "ranges.receiving": (space, { host }) =>
      this.check(host, `begins to receive range ${space.range}`, (disk) =>
        leftoverIn(storedIn(disk.visibleFiles()), space),
      ),
    "nested/raft.state": ({ label, data: { node, snapshotIndex: index } }, { host, incarnation }) => {
      const replica = `${label} ${node} ${incarnation}`;
      if (index <= (this.#checked.get(replica) ?? 0) || !this.#hasEngine(host)) return;
      this.#checked.set(replica, index);
      const range = Number(label.slice(1));
      this.check(host, `reports snapshot ${index} of range ${range}`, (disk) =>
        this.#flawOf(storedIn(disk.durableFiles()), range, index),
      );
    },
  };
  readonly #services: Services;
  /** The first state reported at each log index, keyed by "range/index". */
  readonly #states = new Map<string, State>();
  readonly #loaded = new WeakSet<object>();
  readonly #checked = new Map<string, number>();
  readonly #stores = new Map<string, number>();

  /** `services` must include the metadata service. */
  constructor(control: Control, services: readonly AnyService[]) {
    super(control);
    this.#services = new Map(services.map((service) => [service.prefix, service]));
  }

  #hasEngine(host: string): boolean {
    return hasEngine(this.control.host(host).disk.durableFiles());
  }

  /**
   * Records the first state reported at each log index. A state that a replica has just loaded from disk or received as
   * a snapshot is compared with that record.
   */
  #compare({ host, range, index, state }: RangeStateRecord): void {
    if (this.control.quarantined.has(host)) return;
    const live = state as RangeState;
    const first = this.#states.get(`${range}/${index}`);
    if (first === undefined) this.#states.set(`${range}/${index}`, copyOf(live));
    else if (!this.#loaded.has(live)) {
      const { front, items } = copyOf(live);
      this.check(host, `has loaded range ${range} at entry ${index}`, () =>
        this.#differenceFrom(first, front, this.#rowsOf(items)),
      );
    }
    this.#loaded.add(live);
  }

  #rowsOf(items: readonly Item[]): Entries {
    return new Map(items.map(({ key, row }) => [key, encode(this.#services.get(key.charCodeAt(0))!.row, row)]));
  }

  #differenceFrom(expected: State, front: Uint8Array, rows: Entries): string | null {
    return (
      differenceOf("row", rows, this.#rowsOf(expected.items)) ??
      differenceOf("record", new Map([["front", front]]), new Map([["front", expected.front]]))
    );
  }

  #flawOf(stored: Stored, range: number, index: number): string | null {
    const head = stored.heads.get(range);
    const position = markerAt(head?.position ?? null)?.index ?? 0;
    if (head === undefined || position !== index) return `its durable state is at entry ${position}`;
    if (stored.registry.holdings.every(({ joined, member }) => joined.id !== range || member !== head.member))
      return `its durable registry does not list member ${head.member}`;
    // Raft's internal entries produce no state report, so use the nearest earlier index that has a state.
    let expected: State | undefined;
    for (let at = index; expected === undefined && at > 0; at--) expected = this.#states.get(`${range}/${at}`);
    if (expected === undefined) return "no replica has had that state";
    const space = { range, side: head.side };
    const pending = expected.items.filter((item) => isPending(this.#services, item));
    const bytes = expected.items.reduce((sum, item) => sum + item.bytes, 0);
    return (
      this.#differenceFrom(expected, head.front, entriesIn(stored, ROWS, space)) ??
      differenceOf(
        "pending mark",
        entriesIn(stored, PENDING, space),
        new Map(pending.map(({ key }) => [key, NO_VALUE])),
      ) ??
      (head.bytes === bytes ? null : `it records a size of ${head.bytes} bytes instead of ${bytes}`)
    );
  }

  #booted({ host, store }: RangeNodeRecord): void {
    const before = this.#stores.get(host) ?? store;
    this.#stores.set(host, store);
    this.check(host, "has started", (disk) =>
      store === before
        ? orphanIn(disk.visibleFiles(), { isReceiving: false })
        : "it gave up a store that no fault had damaged",
    );
  }

  #registered({ kind, host, member, descriptor: { id } }: RangeReplicaRecord): void {
    if (kind === "damaged" || !this.#hasEngine(host)) return;
    this.check(host, `reports its replica of range ${id} as ${kind}`, (disk) => {
      const { holdings, tombstones } = storedIn(disk.durableFiles()).registry;
      const isRecorded =
        kind === "founded" || kind === "invited"
          ? holdings.some((each) => each.joined.id === id && each.member === member)
          : tombstones.some((each) => each.range === id && each.member === member);
      return isRecorded ? null : "its durable registry does not";
    });
  }
}

/**
 * Looks for data in a node's storage engine that belongs to no replica, and returns a description or null. With
 * `isReceiving`, a replica may have rows in both of its storage areas, because a snapshot may be arriving.
 */
export function orphanIn(
  files: readonly FileCopy[],
  { isReceiving }: { readonly isReceiving: boolean },
): string | null {
  if (!hasEngine(files)) return null;
  const { read, heads, registry } = storedIn(files);
  for (const key of read("", "\xff").keys()) {
    const range = getU32(arrayOfBytes(key), 1);
    if (!registry.holdings.some(({ joined }) => joined.id === range))
      return `its engine keeps data of range ${range}, of which it has no replica`;
    if (!isReceiving && key[0] !== HEADS && heads.get(range)?.side !== key.charCodeAt(SPACE_BYTES - 1))
      return `its engine keeps rows of an earlier snapshot of range ${range}`;
  }
  return null;
}

function hasEngine(files: readonly FileCopy[]): boolean {
  return files.some(({ path }) => path.startsWith(`${FOLDER}/engine-`));
}

function storedIn(files: readonly FileCopy[]): Stored {
  const registry = unseal(WITH_ENGINE, files.find(({ path }) => path === REGISTRY_PATH)?.bytes ?? NO_VALUE);
  const read = inspectLsm(files, `${FOLDER}/engine-${registry.store}`);
  const heads = [...read(HEADS, `${HEADS}\xff`)].map(
    ([key, head]) => [getU32(arrayOfBytes(key), 1), decode(HEAD, head)] as const,
  );
  return { read, registry, heads: new Map(heads) };
}

function entriesIn({ read }: Stored, kind: typeof ROWS | typeof PENDING, space: Space): Entries {
  return new Map(
    [...read(prefixOf(kind, space), endOf(kind, space))].map(([key, value]) => [key.slice(SPACE_BYTES), value]),
  );
}

function leftoverIn(stored: Stored, space: Space): string | null {
  const count = entriesIn(stored, ROWS, space).size + entriesIn(stored, PENDING, space).size;
  return count === 0 ? null : `side ${space.side} still has ${count} entries`;
}

/**
 * Copies a range's rows and encodes the rest of its state. This avoids the production function `frontOf` on purpose: if
 * that omitted a field from snapshots, the comparison would miss it too.
 */
function copyOf(state: RangeState): State {
  const items = [...(state.rows.copy ?? state.rows).items];
  const { horizon, all: results } = state.results;
  const thresholds = [...state.thresholds].map(([prefix, value]) => ({ prefix, value }));
  return { items, front: encode(FRONT, { ...state, thresholds, horizon, results, rowCount: items.length }) };
}

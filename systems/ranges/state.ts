/** The replicated state of a range, and its encoding in snapshots, splits and merges. Raft adds the checksum. */
import type { LeaseRecord } from "../../checkers/ranges/record.ts";
import type { Bytes } from "../kit/byte-string.ts";
import { ByteReader, ByteWriter } from "../kit/bytes.ts";
import { DecodeError } from "../kit/decode-error.ts";
import type { Timestamp } from "../kit/hybrid-clock.ts";
import { BLOB, BYTES, listOf, nullable, type Shape, struct, UINT } from "../kit/shape.ts";
import { sizeOfUint } from "../kit/sizes.ts";
import { DESCRIPTOR, type Descriptor } from "./descriptor.ts";
import { contains } from "./keys.ts";
import { type Result, Results } from "./results.ts";
import type { AnyService } from "./service.ts";
import { type Item, type RowTable, SortedRows } from "./sorted-rows.ts";
import { versioned } from "./version.ts";

export type Services = ReadonlyMap<number, AnyService>;
export type Lease = LeaseRecord;
/** The new right half of a split, with the encoded initial state of its Raft group. */
export type Child = { readonly descriptor: Descriptor; readonly state: Uint8Array };
export type Freeze = { readonly left: number; readonly leftGeneration: number };
/**
 * A membership change in progress: the ids of the members to add and remove, or 0 for none. The descriptor lists both
 * until the change ends.
 */
export type Change = { readonly add: number; readonly remove: number };

/**
 * The range-level fields of a range's replicated state. `flawOfStep` checks their invariants after every command that
 * changes them.
 */
type Head = {
  // Invariant: the range's id and start key never change. A change of bounds raises `generation`, and any change raises
  // `revision`. The range has at least one member, and at most one per node.
  descriptor: Descriptor;
  /** The id of the range that starts where this one ends; 0 for the last range. */
  next: number;
  // The id for the next new member. Invariant: it is above every id that a member has ever had, so no id is reused.
  nextMember: number;
  /** Raft log index of the last applied command. Invariant: it only increases. */
  index: number;
  // Invariant: a lease starts after the previous one has expired or was released, and only its holder shortens it.
  lease: Lease;
  // A timestamp at or above everything served in earlier lease periods.
  // Invariant: it never decreases, and lease.start <= floor.
  floor: Timestamp;
  // Invariant: at most one of `child` (a split), `freeze` (a merge) and `change` (of members) is in progress.
  /**
   * The right half of an unfinished split, or null. It is kept until the new range's Raft group has elected a leader.
   */
  child: Child | null;
  freeze: Freeze | null;
  change: Change | null;
};

export type RangeState = Head & {
  // Invariant: all keys are within the descriptor's bounds.
  readonly rows: RowTable;
  readonly results: Results;
  /** Each service's `threshold` value for this range, by the service's prefix. */
  readonly thresholds: Map<number, number>;
};

type Threshold = { readonly prefix: number; readonly value: number };
/** Everything in a range's state except its rows. It is encoded at the start of a snapshot. */
export type Front = Head & {
  readonly thresholds: readonly Threshold[];
  readonly horizon: Timestamp;
  readonly results: readonly Result[];
  readonly rowCount: number;
};

/** Returns the state of a new range without rows. Its first lease can be acquired after the timestamp `floor`. */
export function emptyState(descriptor: Descriptor, next: number, floor: Timestamp): RangeState {
  return {
    descriptor,
    next,
    nextMember: descriptor.members.length + 1,
    index: 1,
    lease: { sequence: 0, member: 0, start: floor, expiration: floor },
    floor,
    child: null,
    freeze: null,
    change: null,
    rows: new SortedRows([]),
    results: new Results(0, []),
    thresholds: new Map(),
  };
}

export function underWayOf({ child, freeze, change }: RangeState): "split" | "merge" | "change" | null {
  if (child !== null) return "split";
  if (freeze !== null) return "merge";
  return change === null ? null : "change";
}

function itemShape(services: Services): Shape<Item> {
  return {
    size: ({ key, bytes }) => sizeOfUint(key.length) + bytes,
    write: (writer, { key, row }) => {
      BYTES.write(writer, key);
      services.get(key.charCodeAt(0))!.row.write(writer, row);
    },
    read: (reader) => {
      const key = BYTES.read(reader);
      const { offset } = reader;
      const service = services.get(key.charCodeAt(0)) ?? reader.fail(`this node has no service ${key.charCodeAt(0)}.`);
      const row: unknown = service.row.read(reader);
      return { key, row, bytes: key.length + reader.offset - offset };
    },
  };
}

export const FRONT: Shape<Front> = versioned(
  struct<Front>({
    descriptor: DESCRIPTOR,
    next: UINT,
    nextMember: UINT,
    index: UINT,
    lease: struct<Lease>({ sequence: UINT, member: UINT, start: UINT, expiration: UINT }),
    floor: UINT,
    child: nullable(struct<Child>({ descriptor: DESCRIPTOR, state: BLOB })),
    freeze: nullable(struct<Freeze>({ left: UINT, leftGeneration: UINT })),
    change: nullable(struct<Change>({ add: UINT, remove: UINT })),
    thresholds: listOf(struct<Threshold>({ prefix: UINT, value: UINT })),
    horizon: UINT,
    results: listOf(struct<Result>({ id: BYTES, key: BYTES, issued: UINT, response: BLOB })),
    rowCount: UINT,
  }),
);

export function frontOf(state: RangeState, rowCount: number): Front {
  const { results } = state;
  const thresholds = [...state.thresholds].map(([prefix, value]) => ({ prefix, value }));
  return { ...state, thresholds, horizon: results.horizon, results: results.all, rowCount };
}

export function stateOf({ thresholds, horizon, results, rowCount: _, ...head }: Front, rows: RowTable): RangeState {
  return {
    ...head,
    rows,
    results: new Results(horizon, results),
    thresholds: new Map(thresholds.map(({ prefix, value }) => [prefix, value])),
  };
}

/**
 * Validates a decoded row's key. Throws DecodeError unless the key is within the range and sorts after the previous
 * key, `before`.
 */
export function checkNextKey(descriptor: Descriptor, before: Bytes | undefined, key: Bytes): void {
  if (!contains(descriptor, key) || (before !== undefined && key <= before))
    throw new DecodeError(0, `the rows of range ${descriptor.id} are out of order or outside its bounds.`);
}

/** Encodes and decodes a range's state: first the fields other than the rows (`Front`), then each row in key order. */
export class StateCodec {
  readonly item: Shape<Item>;

  constructor(services: Services) {
    this.item = itemShape(services);
  }

  encode(state: RangeState): Uint8Array {
    const { items } = state.rows;
    const front = frontOf(state, items.length);
    const writer = new ByteWriter(items.reduce((size, item) => size + this.item.size(item), FRONT.size(front)));
    FRONT.write(writer, front);
    for (const item of items) this.item.write(writer, item);
    return writer.finish();
  }

  /** Decodes a range's state. Throws DecodeError if the bytes are malformed. */
  decode(bytes: Uint8Array): RangeState {
    const reader = new ByteReader(bytes);
    const front = FRONT.read(reader);
    const items: Item[] = [];
    while (items.length < front.rowCount) {
      const item = this.item.read(reader);
      checkNextKey(front.descriptor, items.at(-1)?.key, item.key);
      items.push(item);
    }
    reader.end();
    return stateOf(front, new SortedRows(items));
  }
}

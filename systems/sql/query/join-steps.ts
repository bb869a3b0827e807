/** Join steps: each joins one more relation to a stream of rows (frames), through a hash table or index lookups. */
import { type Batches, columnOf, type Execution, type Found, type Outline, type Row } from "../execution.ts";
import { type Expression, evaluateAll, type Frame, relationsUsed } from "../expressions/expression.ts";
import type { Relation } from "../expressions/scope.ts";
import { scanTable } from "../storage/scan.ts";
import { comparisonsOf, type Path } from "./access.ts";
import { batchesOf, filtered, type HashKey, hashKeyOf, type Memory, passes, sizeOfKey, sizeOfRow } from "./batches.ts";

/**
 * Joins a frame (one combination of rows from the outer relations) with the matching rows of further relations.
 * `atOnce` is a synchronous fast path with the same result, and returns null when it cannot be used. `ahead` is the
 * number of outer frames that are known to follow this one.
 */
type Extend = ((frame: Frame, ahead?: number) => Batches<Frame>) & {
  readonly atOnce?: (frame: Frame) => Frame[] | null;
};
/**
 * Opens one join step. It is called once per run of the query, so that the step can keep state such as a hash table for
 * that run.
 */
export type Step = (memory: Memory, wanted?: number) => Extend;
type Join = Outline & { readonly step: Step };
type Buckets = Map<HashKey | null, Found[]>;

const BATCH_SIZE = 256;
/** An index lookup, and each row that it fetches, cost about as much as scanning this many rows into a hash table. */
const ROWS_PER_FETCH = 12;
/**
 * After this many index lookups and fetched rows, a lookup join also starts to scan the table into a hash table. The
 * scan gets as much work as the lookups so far, plus the lookups expected for the outer rows already read. The join
 * therefore costs at most about twice as much as the better of the two plans.
 */
const FETCHES_BEFORE_HASH = 512;
/** The number of index lookups that a join must have made before it estimates the cost of further lookups. */
const SAMPLE_LOOKUPS = 16;
/**
 * Maximum size of the hash table that a lookup join builds alongside its lookups: half of a statement's default memory
 * limit. Beyond it, the table is discarded and the join continues with index lookups.
 */
const OPTIONAL_HASH_BYTES_MAX = 128 << 20;

export function withRecord(frame: Frame, position: number, found: Found | undefined): Frame {
  const records = position === 0 && frame.records.length <= 1 ? [found] : frame.records.slice();
  records[position] = found;
  return { execution: frame.execution, outer: frame.outer, records };
}

export async function* attach(frame: Frame, { position }: Relation, rows: Batches<Found>): Batches<Frame> {
  for await (const batch of rows) yield batch.map((found) => withRecord(frame, position, found));
}

function keyOf(sides: readonly Expression[], values: Row): HashKey | null {
  return values.includes(null) ? null : hashKeyOf(sides, values);
}

/**
 * True if all expressions are synchronous and not volatile, so that they may be evaluated before the consumer requests
 * their rows.
 */
function isPlain(expressions: readonly Expression[]): boolean {
  return expressions.every(({ isAsync, volatility }) => !isAsync && volatility !== "volatile");
}

/**
 * Finds the equality conditions that can serve as the hash key of a join with `relation`. Returns the key expressions,
 * and functions that fill and probe the hash table.
 */
function hashing(
  relation: Relation,
  conditions: readonly Expression[],
  known: ReadonlySet<Relation>,
  isKey: (inner: Expression) => boolean,
) {
  const { position } = relation;
  const pairs = comparisonsOf(relation, conditions, known).filter(
    ({ operator, isList, left }) => operator === "=" && !isList && isKey(left),
  );
  const inner = pairs.map(({ left }) => left);
  const outer = pairs.map(({ right }) => right);
  const isQuick = isPlain(conditions);
  return {
    inner,
    /** Adds a row to the hash table, unless its key contains a null. Returns the bytes that the key and row use. */
    add(buckets: Buckets, found: Found, values: Row, rowBytes: number): number {
      const key = keyOf(inner, values);
      if (key === null) return 0;
      if (buckets.get(key)?.push(found) === undefined) buckets.set(key, [found]);
      return rowBytes + sizeOfKey(key);
    },
    async *probe(buckets: Buckets, frame: Frame): Batches<Frame> {
      const partners = buckets.size === 0 ? undefined : buckets.get(keyOf(outer, await evaluateAll(outer, frame)));
      if (partners !== undefined)
        yield* filtered(attach(frame, relation, batchesOf(partners, frame.execution)), conditions);
    },
    probeAtOnce(buckets: Buckets | null, frame: Frame): Frame[] | null {
      if (buckets === null || !isQuick) return null;
      const partners = buckets.size === 0 ? [] : (buckets.get(keyOf(outer, evaluateAll(outer, frame) as Row)) ?? []);
      if (partners.length > BATCH_SIZE) return null;
      return partners.map((found) => withRecord(frame, position, found)).filter((one) => passes(conditions, one));
    },
  };
}

/**
 * Plans a hash join. It reads `relation` once into a hash table, which counts towards the statement's memory limit, and
 * finds each frame's matching rows by the equality conditions.
 */
export function hashJoin(
  relation: Relation,
  scan: Path["scan"],
  conditions: readonly Expression[],
  known: ReadonlySet<Relation>,
): Join {
  const isLocal = (test: Expression) =>
    test.volatility !== "volatile" && relationsUsed(test, relation.scope).every((used) => used === relation);
  const local = conditions.filter(isLocal);
  const others = conditions.filter((test) => !isLocal(test));
  const { inner, add, probe, probeAtOnce } = hashing(relation, others, known, () => true);
  const build = async (frame: Frame, memory: Memory) => {
    const buckets: Buckets = new Map();
    for await (const batch of filtered(attach(frame, relation, scan(frame)), local)) {
      for (const joined of batch) {
        const values = evaluateAll(inner, joined);
        const found = joined.records[relation.position]!;
        memory.charge(add(buckets, found, values instanceof Promise ? await values : values, sizeOfRow(found.row)));
      }
    }
    return buckets;
  };
  const step: Step = (memory) => {
    let buckets: Buckets | null = null;
    async function* extend(frame: Frame): Batches<Frame> {
      yield* probe((buckets ??= await build(frame, memory)), frame);
    }
    return Object.assign(extend, { atOnce: (frame: Frame) => probeAtOnce(buckets, frame) });
  };
  return {
    step,
    text: inner.length > 0 ? "Hash Join" : "Nested Loop",
    details: { "Hash Key": inner, "Join Filter": others, "Inner Filter": local },
  };
}

/**
 * Plans a join that finds each frame's matching rows through an index. Without statistics the planner cannot know
 * whether a hash join is cheaper, so a long join builds a hash table on the side, and switches to it once it is
 * complete. Serializable transactions skip this, because they must not read more rows than they need.
 */
export function lookupJoin(
  relation: Relation,
  { scan, isEquality }: Path,
  conditions: readonly Expression[],
  known: ReadonlySet<Relation>,
): Join {
  // The hash key includes every column that the index lookup tests, so a bucket is no larger than the result of a
  // lookup.
  const { inner, add, probe, probeAtOnce } = hashing(relation, conditions, known, ({ column }) => column !== undefined);
  const mayHash = isEquality && inner.length > 0 && isPlain(conditions);
  async function* fill(execution: Execution, memory: Memory): AsyncGenerator<number, Buckets | null> {
    const buckets: Buckets = new Map();
    let bytes = 0;
    for await (const rows of scanTable(execution, relation.table!, null)) {
      let added = 0;
      for (const found of rows) {
        const values = inner.map(({ column }) => columnOf(found, column!.index));
        // Count twice the row's stored size as memory, because decoding it later needs about as much again.
        added += add(buckets, found, values, sizeOfRow([]) + 2 * found.stored.length);
      }
      if (bytes + added > OPTIONAL_HASH_BYTES_MAX || !memory.tryCharge(added)) {
        memory.charge(-bytes);
        return null;
      }
      bytes += added;
      yield rows.length;
    }
    return buckets;
  }
  const step: Step = (memory, wanted = Infinity) => {
    const { execution } = memory;
    let filling = mayHash && execution.transaction.isolation !== "serializable" ? fill(execution, memory) : null;
    let buckets: Buckets | null = null;
    const done = { lookups: 0, fetches: 0, scanned: 0 };
    const lookUp = (frame: Frame, rows: Batches<Found>) => filtered(attach(frame, relation, rows), conditions);
    async function* counted(rows: Batches<Found>): Batches<Found> {
      done.lookups += 1;
      done.fetches += 1;
      for await (const batch of rows) {
        done.fetches += batch.length;
        yield batch;
      }
    }
    const isScanDue = (ahead: number): boolean => {
      // Estimate the lookups for the `ahead` outer rows that are still to come, as a share of the lookups so far. Leave
      // them out if the query has a limit, because it may stop before those rows.
      const share = wanted === Infinity && done.lookups >= SAMPLE_LOOKUPS ? ahead / done.lookups : 0;
      return (done.fetches * (1 + share) - FETCHES_BEFORE_HASH) * ROWS_PER_FETCH > done.scanned;
    };
    async function* advance(frame: Frame, ahead: number): Batches<Frame> {
      while (filling !== null && isScanDue(ahead)) {
        const next = await filling.next();
        if (next.done) [filling, buckets] = [null, next.value];
        else done.scanned += next.value;
      }
      yield* extend(frame, ahead);
    }
    const extend = (frame: Frame, ahead = 0): Batches<Frame> => {
      if (buckets !== null) return probe(buckets, frame);
      if (filling === null) return lookUp(frame, scan(frame));
      return isScanDue(ahead) ? advance(frame, ahead) : lookUp(frame, counted(scan(frame)));
    };
    return Object.assign(extend, { atOnce: (frame: Frame) => probeAtOnce(buckets, frame) });
  };
  return { step, text: mayHash ? "Lookup or Hash Join" : "Lookup Join", details: { "Join Filter": conditions } };
}

export function optionalStep(open: Step, conditions: readonly Expression[]): Step {
  const isQuick = isPlain(conditions);
  return (memory) => {
    const extend = open(memory);
    async function* padded(frame: Frame, ahead?: number): Batches<Frame> {
      let isMatched = false;
      for await (const batch of extend(frame, ahead)) {
        isMatched = true;
        yield batch;
      }
      if (!isMatched) yield [frame];
    }
    const atOnce = (frame: Frame): Frame[] | null => {
      const joined = (isQuick && extend.atOnce?.(frame)) || null;
      return joined && (joined.length === 0 ? [frame] : joined).filter((one) => passes(conditions, one));
    };
    return Object.assign((frame: Frame, ahead?: number) => filtered(padded(frame, ahead), conditions), { atOnce });
  };
}

export async function* chain(frames: Batches<Frame>, extend: Extend): Batches<Frame> {
  for await (const batch of frames) {
    let joined: Frame[] = [];
    for (let at = 0; at < batch.length; at++) {
      const frame = batch[at]!;
      const ready = extend.atOnce?.(frame) ?? null;
      if (ready !== null && joined.push(...ready) < BATCH_SIZE) continue;
      await frame.execution.checkpoint();
      if (joined.length > 0) yield joined;
      joined = [];
      if (ready === null) yield* extend(frame, batch.length - at - 1);
    }
    if (joined.length > 0) yield joined;
    await batch[0]!.execution.checkpoint();
  }
}

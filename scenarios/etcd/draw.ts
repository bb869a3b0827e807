/**
 * Generates random range, put and transaction requests. Revisions are relative to what the client knows when it sends
 * the request (knowledge.ts).
 */
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { Random } from "../../sim/random.ts";
import { ENUMS } from "../../systems/etcd/messages.ts";
import { ALL_KEYS } from "./keys.ts";

/** The inputs for generating one request. `value` is unique: no other request writes it. */
export type Draw = { readonly random: Random; readonly keys: readonly string[]; readonly value: string };

const NESTED_MAX = 2;
const COMPARISONS_MAX = 2;
const OPERATIONS_MAX = 3;
const BACK_MAX = 10;
/**
 * The probability that a put sets `ignore_lease` or `ignore_value`. If its key does not exist, the store refuses the
 * put and any transaction that executes it.
 */
const KEPT_PER_MILLION = 100_000;

export function drawRange({ random, keys }: Draw): Fields {
  const interval = drawInterval(random, keys);
  const limit = random.chance(300_000) ? { limit: random.between(1, 3) } : {};
  const back = random.chance(200_000) ? { back: random.between(0, BACK_MAX) } : {};
  const sort = random.chance(300_000)
    ? { sort_order: random.pick(["ASCEND", "DESCEND"]), sort_target: random.pick(ENUMS.SortTarget) }
    : {};
  const shown = random.pick<Fields>([{}, {}, {}, {}, { keys_only: true }, { count_only: true }]);
  return { ...interval, ...limit, ...back, ...sort, ...shown, ...drawBound(random) };
}

/**
 * Sometimes draws a filter on the mod or create revision. Revisions start at 1 and reach a few hundred in a run. Half
 * of the filters lie close to the current revision and have a limit, which tests that the filter is applied first.
 */
function drawBound(random: Random): Fields {
  if (!random.chance(150_000)) return {};
  const name = random.pick(["min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"]);
  return {
    [name]: random.between(1, 150),
    ...(random.chance(500_000) ? { ...ALL_KEYS, limit: 1, boundBack: random.between(0, BACK_MAX) } : {}),
  };
}

function drawInterval(random: Random, keys: readonly string[]): Fields {
  const key = random.pick(keys);
  return random.pick<Fields>([{ key }, { key }, ALL_KEYS, { key, range_end: "l" }, { key, range_end: "\0" }]);
}

export function drawPut({ random, keys, value }: Draw): Fields {
  const kept = random.chance(KEPT_PER_MILLION) ? random.pick([{ ignore_lease: true }, { ignore_value: true }]) : {};
  return {
    key: random.pick(keys),
    ...("ignore_value" in kept ? {} : { value }),
    ...kept,
    prev_kv: random.chance(500_000),
  };
}

/**
 * Draws a transaction with comparisons of any kind, both branches and nested transactions. Most write each key at most
 * once, as etcd requires.
 */
export function drawTxn(draw: Draw, depth: number = NESTED_MAX): Fields {
  const { random } = draw;
  // Later operations of a branch avoid the keys of earlier ones. They occasionally reuse one, to test that the store
  // refuses a duplicate write.
  const branch = (): readonly Fields[] => {
    let keys = draw.keys;
    return some(random, OPERATIONS_MAX, () => {
      if (keys.length === 0) return { request_range: ALL_KEYS };
      const operation = drawOperation({ ...draw, keys }, depth);
      if (!random.chance(20_000)) keys = keys.filter((key) => !JSON.stringify(operation).includes(JSON.stringify(key)));
      return operation;
    });
  };
  return {
    compare: some(random, COMPARISONS_MAX, () => drawCompare(draw)),
    success: branch(),
    failure: branch(),
  };
}

function drawOperation(draw: Draw, depth: number): Fields {
  const { random, keys } = draw;
  const kind = random.below(100);
  if (kind < 45) return { request_put: drawPut(draw) };
  if (kind < 70) return { request_range: drawRange(draw) };
  if (kind < 85) return { request_delete_range: { key: random.pick(keys), prev_kv: random.chance(500_000) } };
  return depth > 0 ? { request_txn: drawTxn(draw, depth - 1) } : { request_range: ALL_KEYS };
}

function drawCompare({ random, keys }: Draw): Fields {
  const target = random.pick(ENUMS.CompareTarget);
  const result = random.chance(500_000) ? "EQUAL" : random.pick(ENUMS.CompareResult);
  const isWhole = random.chance(150_000);
  return { target, result, ...(isWhole ? ALL_KEYS : { key: random.pick(keys) }), near: random.pick([0, 0, 0, -1, 1]) };
}

function some<T>(random: Random, most: number, item: () => T): readonly T[] {
  return Array.from({ length: random.between(0, most) }, item);
}

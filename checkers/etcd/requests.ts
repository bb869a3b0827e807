/** The semantics of etcd's request fields: key ranges, comparisons, and the filtering and sorting of range results. */
import type { PlainJson } from "../history.ts";

export type Fields = { readonly [name: string]: PlainJson };

export type KeyValue = {
  readonly key: string;
  readonly value: string;
  readonly create_revision: number;
  readonly mod_revision: number;
  readonly version: number;
  readonly lease: string;
};

/**
 * Returns a predicate for the keys in the request's range. A request without `key` and `range_end` matches all keys.
 */
export function rangeOf(request: Fields): (key: string) => boolean {
  const from = textOf(request["key"]);
  const end = textOf(request["range_end"]);
  if (end === "") return (key) => from === "" || key === from;
  return (key) => key >= from && (end === "\0" || key < end);
}

/** True if a transaction's comparison holds for every record in `found`, the existing records of its key range. */
export function holds(compare: Fields, found: readonly KeyValue[]): boolean {
  const target = textOf(compare["target"]) || "VERSION";
  // An absent key fails every comparison of its value, even with an empty one. Its other fields count as 0.
  if (found.length === 0) return target !== "VALUE" && isRight(compare, comparisonOf(target, null, compare));
  return found.every((kv) => isRight(compare, comparisonOf(target, kv, compare)));
}

/**
 * Compares the record's `target` field with the comparison's operand. The result is negative if the field is smaller.
 */
function comparisonOf(target: string, kv: KeyValue | null, compare: Fields): number {
  if (target === "VALUE") return orderOf(kv?.value ?? "", textOf(compare["value"]));
  if (target === "LEASE") return orderOf(BigInt(kv?.lease || 0), BigInt(textOf(compare["lease"]) || 0));
  const field = ({ MOD: "mod_revision", CREATE: "create_revision" } as const)[target] ?? "version";
  return (kv?.[field] ?? 0) - Number(compare[field] ?? 0);
}

function isRight(compare: Fields, order: number): boolean {
  const result = textOf(compare["result"]) || "EQUAL";
  if (result === "EQUAL") return order === 0;
  if (result === "NOT_EQUAL") return order !== 0;
  return result === "GREATER" ? order > 0 : order < 0;
}

/** Returns the expected response to a range request. `found` has all records in the range, sorted by key. */
export function answerRange(request: Fields, found: readonly KeyValue[]): Fields {
  const limit = Number(request["limit"] ?? 0);
  // Given a sort target but no sort order, etcd reads only the first `limit + 1` keys, and sorts just those.
  const isReadWhole = limit <= 0 || isFiltered(request) || (request["sort_order"] ?? "NONE") !== "NONE";
  const read = isReadWhole ? found : found.slice(0, limit + 1);
  const selected = request["count_only"] === true ? [] : sorted(request, read.filter(filterOf(request)));
  const shown = limit > 0 ? selected.slice(0, limit) : selected;
  const kvs = shown.map((kv) => withoutZeros(request["keys_only"] === true ? { ...kv, value: "" } : kv));
  return withoutZeros({ kvs, count: found.length, more: shown.length < selected.length });
}

const FILTERS = ["min_mod_revision", "max_mod_revision", "min_create_revision", "max_create_revision"] as const;

function isFiltered(request: Fields): boolean {
  return FILTERS.some((name) => Number(request[name] ?? 0) !== 0);
}

function filterOf(request: Fields): (kv: KeyValue) => boolean {
  const isBetween = (name: "mod_revision" | "create_revision", kv: KeyValue): boolean => {
    const min = Number(request[`min_${name}`] ?? 0);
    const max = Number(request[`max_${name}`] ?? 0);
    return kv[name] >= min && (max === 0 || kv[name] <= max);
  };
  return (kv) => isBetween("mod_revision", kv) && isBetween("create_revision", kv);
}

/** Sorts records as the request specifies. Ties stay in ascending key order, even in a descending sort. */
function sorted(request: Fields, kvs: readonly KeyValue[]): readonly KeyValue[] {
  const fields = { VERSION: "version", CREATE: "create_revision", MOD: "mod_revision", VALUE: "value" } as const;
  const field = fields[textOf(request["sort_target"]) as keyof typeof fields] ?? "key";
  const sign = request["sort_order"] === "DESCEND" ? -1 : 1;
  return [...kvs].sort((a, b) => sign * orderOf(a[field], b[field]));
}

function orderOf<T extends string | number | bigint>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

export function textOf(value: PlainJson | undefined): string {
  return typeof value === "string" ? value : "";
}

export function numberOf(value: PlainJson | undefined): number {
  return Number(value ?? 0);
}

/** Casts a value to a message. An absent message becomes an empty one. */
export function fieldsIn(value: PlainJson | undefined): Fields {
  return (value ?? {}) as Fields;
}

/** Deep equality of two values, whatever the order of their fields. */
export function isEqual(one: PlainJson | undefined, other: PlainJson | undefined): boolean {
  if (typeof one !== "object" || typeof other !== "object" || one === null || other === null) return one === other;
  const names = Object.keys(one);
  return (
    names.length === Object.keys(other).length &&
    names.every((name) => isEqual((one as Fields)[name], (other as Fields)[name]))
  );
}

export function listOf(value: PlainJson | undefined): readonly Fields[] {
  return Array.isArray(value) ? (value as readonly Fields[]) : [];
}

/** Returns the values of all fields called `name`, such as "request_put", at any depth of `value`. */
export function partsOf(name: string, value: PlainJson): readonly Fields[] {
  const parts: Fields[] = [];
  const visit = (inner: PlainJson): void => {
    if (inner === null || typeof inner !== "object") return;
    const part = (inner as Fields)[name];
    if (part !== undefined) parts.push(part as Fields);
    if (Array.isArray(inner)) inner.forEach(visit);
    else for (const other in inner) if (other !== name) visit((inner as Fields)[other]!); // `other` is a key of `inner`
  };
  visit(value);
  return parts;
}

/** Converts a protocol message to the form that histories store: JSON without zero values, at any depth. */
export function plain(value: unknown): PlainJson {
  if (Array.isArray(value)) return value.map(plain);
  if (value === null || typeof value !== "object") return value as PlainJson;
  const fields: { [name: string]: PlainJson } = {};
  for (const name in value) {
    const inner = (value as Fields)[name];
    if (!isZero(inner)) fields[name] = plain(inner);
  }
  return fields;
}

export function withoutZeros(fields: Fields): Fields {
  const kept: { [name: string]: PlainJson } = {};
  for (const name in fields) if (!isZero(fields[name])) kept[name] = fields[name]!; // `name` is a key of `fields`
  return kept;
}

/** True for a protobuf default value. That includes "0", the id that means no lease, cluster or member. */
function isZero(value: unknown): boolean {
  if (Array.isArray(value)) return value.length === 0;
  return value === undefined || value === null || value === 0 || value === "" || value === "0" || value === false;
}

/**
 * Generates the operations of the KV scenarios. They use a few keys, one of them hot, and unique values. The seed
 * enables a subset of the kinds of operation, and adds idle periods.
 */
import type { Random } from "../../sim/random.ts";
import { type KvOperation, refuseOperation } from "../../systems/kv/operation.ts";
import { feature } from "../features.ts";
import { paced, type PaceOptions } from "../pace.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { UNTIDY_TEXTS } from "../untidy.ts";
import type { KvContext, KvExtension } from "./settings.ts";

type Kind = KvOperation["f"];

export const untidyData: KvExtension = {
  settings: { hasUntidyData: feature(100_000, "keys and values are any text, also empty or large") },
};

/**
 * Base weight of each kind of operation. A run doubles, keeps or zeroes each weight, but never disables both put and
 * cas.
 */
const WEIGHTS: { readonly [kind in Kind]: number } = { get: 40, put: 35, cas: 18, delete: 7 };
const KINDS = Object.keys(WEIGHTS) as readonly Kind[];
const HOT_KEY_PER_MILLION = 500_000;
/**
 * Probability that a client writes the expected value just before a compare-and-set. Clients drift from their planned
 * times, so a compare-and-set seldom succeeds otherwise.
 */
const PREPARED_PER_MILLION = 750_000;
/**
 * Number of operations planned for each client. It is more than fits into the chaos phase, so that clients never run
 * out of work.
 */
const OPERATIONS_PER_PROCESS = 220;

export function kvKeys({ settings }: KvContext): string[] {
  const names = settings["hasUntidyData"] ? UNTIDY_TEXTS : [];
  return Array.from({ length: settings.keys }, (_, i) => names[i] ?? `k${i}`);
}

export function kvOperations(
  random: Random,
  context: KvContext,
  turns: number = OPERATIONS_PER_PROCESS,
): PlannedOperation[] {
  const keys = kvKeys(context);
  const kinds = drawKinds(random.fork("weights"));
  const thinkUsMax = context.settings.thinkUsMax;
  const latest = new Map<string, string>();
  const operations: PlannedOperation[] = [];
  for (let turn = 0; turn < turns; turn++) {
    for (let process = 0; process < context.clients.length; process++) {
      const key = random.chance(HOT_KEY_PER_MILLION) ? keys[0]! : random.pick(keys);
      const kind = random.pick(kinds);
      const value = valueNamed(`p${process}.${turn}`, random, context);
      let before = latest.get(key) ?? null;
      if (kind === "put" || kind === "cas") latest.set(key, value);
      let afterUs = random.between(0, thinkUsMax);
      if (kind === "cas" && random.chance(PREPARED_PER_MILLION)) {
        const { stored, expected } = drawComparison(`${value}.expected`, random, context);
        before = expected;
        operations.push({ process, afterUs, f: stored === null ? "delete" : "put", key, value: stored });
        afterUs = 0;
      }
      operations.push({ process, afterUs, f: kind, key, value: argumentOf(kind, value, before) });
    }
  }
  return paced(operations, random, context.settings, kvPace(context));
}

/**
 * Returns the operations with a put in place of each read that follows a read of the same process. Checks that examine
 * writes can thus rely on frequent writes.
 */
export function withWrites(operations: readonly PlannedOperation[]): PlannedOperation[] {
  const wasRead = new Map<number, boolean>();
  return operations.map((operation, i) => {
    const { process, f } = operation;
    const isWrite = f !== "get" || wasRead.get(process) === true;
    wasRead.set(process, !isWrite);
    return f === "get" && isWrite ? { ...operation, f: "put", value: `p${process}.shown.${i}` } : operation;
  });
}

export function kvPace({ settings }: KvContext): PaceOptions {
  // An operation takes two round trips: between the client and the leader, and between the leader and a quorum.
  return { operationUs: 4 * settings.latencyUs, asRead: () => ({ f: "get", value: null }) };
}

/**
 * Returns the value to write, which is normally `name`. With `hasUntidyData`, it may be empty, contain unusual text, or
 * span several snapshot chunks. All values except the empty string are unique.
 */
function valueNamed(name: string, random: Random, { settings }: KvContext): string {
  if (!settings["hasUntidyData"]) return name;
  if (random.chance(50_000)) return "";
  if (random.chance(750_000)) return name;
  const length = random.chance(50_000) ? Math.min(4 * settings.chunkBytes, 5_000) : 0;
  return (random.pick(UNTIDY_TEXTS) + name).padEnd(length, "x");
}

/**
 * Draws the value that a client stores before a compare-and-set, and the value that the compare-and-set expects. Both
 * are normally `name`. With `hasUntidyData`, they may be any two values that careless code confuses. Null stands for an
 * absent key.
 */
function drawComparison(
  name: string,
  random: Random,
  { settings }: KvContext,
): { readonly stored: string | null; readonly expected: string | null } {
  if (!settings["hasUntidyData"] || random.chance(500_000)) return { stored: name, expected: name };
  const similar = random.pick<readonly (string | null)[]>([
    [null, ""],
    [null, "", "null", "0", " "],
    [name, name.toUpperCase(), `${name} `, `${name}\u00e9`, `${name}e\u0301`],
  ]);
  return { stored: random.pick(similar), expected: random.pick(similar) };
}

function argumentOf(kind: Kind, value: string, before: string | null): PlannedOperation["value"] {
  if (kind === "cas") return [before, value];
  if (kind === "put") return value;
  return kind === "get" || kind === "delete" ? null : refuseOperation(kind, "the workload");
}

/**
 * Converts a planned operation to a typed KV operation. Every client of this workload calls it, so that the compiler
 * finds the clients that do not handle a new kind of operation.
 */
export function asKv({ f: name, key = "", value }: PlannedOperation): KvOperation {
  const f = name as Kind;
  if (f === "put") return { f, key, value: String(value) };
  if (f === "cas") return { f, key, value: value as unknown as readonly [string | null, string] };
  return f === "get" || f === "delete" ? { f, key } : refuseOperation(f, "the workload");
}

/** Draws a run's weights, and returns a list in which each kind of operation is repeated according to its weight. */
function drawKinds(random: Random): readonly Kind[] {
  const weights = { ...WEIGHTS };
  for (const kind of KINDS) weights[kind] *= random.pick([0, 1, 1, 1, 2]);
  if (weights.put === 0 && weights.cas === 0) weights.put = WEIGHTS.put;
  return KINDS.flatMap((kind) => new Array<Kind>(weights[kind]).fill(kind));
}

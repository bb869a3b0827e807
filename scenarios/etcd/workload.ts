/**
 * Generates the workload for the etcd store. Values that depend on responses, such as the revision to read or the lease
 * to renew, are planned relative to what the client has seen, and the client fills them in.
 */
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { paced } from "../pace.ts";
import type { Draw } from "./draw.ts";
import { drawAny } from "./draw-any.ts";
import { drawAskAll } from "./draw-edge.ts";
import { ALL_KEYS, etcdKeys } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";

/** The number of processes that only watch. They have the lowest process numbers. */
export const WATCHERS = 2;
const OPERATIONS_PER_PROCESS = 220;
const HOT_KEY_PER_MILLION = 500_000;
const ASK_ALL_PER_MILLION = 25_000;
const WATCH_US_MAX = 600_000;

/** The default weight of each kind of operation. A run doubles, keeps or drops each weight, except those for leases. */
const WEIGHTS = {
  put: 30,
  range: 25,
  past: 6,
  delete: 6,
  swap: 16,
  move: 6,
  compact: 2,
  grant: 3,
  "put with lease": 6,
  renew: 8,
  revoke: 1,
  any: 12,
} as const;
/** The options of a put with a lease: use the client's own lease, or keep the key's current one. */
const LEASED: readonly Fields[] = [{ isLeased: true }, { isLeased: true }, { ignore_lease: true }];
type Kind = keyof typeof WEIGHTS;
const KINDS = Object.keys(WEIGHTS) as readonly Kind[];
const LEASE_KINDS: readonly Kind[] = ["grant", "put with lease", "renew", "revoke"];

export function etcdOperations(
  random: Random,
  context: EtcdContext,
  turns: number = OPERATIONS_PER_PROCESS,
): PlannedOperation[] {
  const { settings, clients } = context;
  const kinds = drawKinds(random.fork("weights"), context);
  const keys = etcdKeys(context);
  const everywhere = random.fork("ask-all");
  const operations: PlannedOperation[] = [];
  for (let turn = 0; turn < turns; turn++) {
    for (let process = 0; process < clients.length; process++) {
      const afterUs = random.between(0, settings.thinkUsMax);
      const key = random.chance(HOT_KEY_PER_MILLION) ? keys[0]! : random.pick(keys);
      const other = random.pick(keys);
      const asked =
        process < WATCHERS
          ? watching(random, process)
          : operationOf(
              random.pick(kinds),
              { random, keys, key, other, value: `p${process}.${turn}` },
              settings.compactions,
            );
      const isForAll = process >= WATCHERS && everywhere.chance(ASK_ALL_PER_MILLION);
      const { f, value } = isForAll ? drawAskAll({ random: everywhere }) : asked;
      operations.push({ process, afterUs, f, value });
    }
  }
  return paced(operations, random, settings, { operationUs: 4 * settings.latencyUs, asRead: readInstead });
}

/** Plans a watch of all keys. Process 0 stays with a member that lags or is slow, while other processes leave it. */
export function watching(random: Random, process: number): Pick<PlannedOperation, "f" | "value"> {
  const restless = process === 0 ? { isPatient: true } : { isRestless: true };
  return { f: "watch", value: { forUs: random.between(1, WATCH_US_MAX), ...restless } };
}

function operationOf(
  kind: Kind,
  { random, keys, key, other, value }: Draw & { readonly key: string; readonly other: string },
  compactions: EtcdContext["settings"]["compactions"],
): { readonly f: string; readonly value: PlainJson } {
  switch (kind) {
    case "put":
      return { f: "kv/put", value: { key, value, prev_kv: random.chance(500_000) } };
    case "range": {
      const range = random.chance(500_000) ? { key } : { ...ALL_KEYS, limit: random.between(0, 3) };
      return { f: "kv/range", value: { ...range, serializable: random.chance(200_000) } };
    }
    case "past":
      return { f: "kv/range", value: { ...ALL_KEYS, back: random.between(1, 20) } };
    case "delete":
      return { f: "kv/deleterange", value: { key, prev_kv: true } };
    case "swap":
      return { f: "kv/txn", value: ifUnchanged(key, [{ request_put: { key, value } }]) };
    // A move changes two keys in one revision.
    case "move": {
      const request_put = { key: key === other ? `${key}+` : other, value };
      return { f: "kv/txn", value: ifUnchanged(key, [{ request_put }, { request_delete_range: { key } }]) };
    }
    case "compact":
      return {
        f: "kv/compaction",
        value: { back: compactions === "near" ? random.between(0, 5) : random.between(20, 60) },
      };
    case "grant":
      return { f: "lease/grant", value: { TTL: 1 } };
    case "put with lease":
      return { f: "kv/put", value: { key: `${key}/leased`, value, ...random.pick(LEASED) } };
    case "renew":
      return { f: "lease/keepalive", value: {} };
    case "revoke":
      return { f: "lease/revoke", value: {} };
    case "any":
      return drawAny({ random, keys, value });
  }
}

/**
 * Returns a transaction that runs `success` if the key is unchanged since this client last saw it, and otherwise reads
 * the key.
 */
function ifUnchanged(key: string, success: readonly Fields[]): PlainJson {
  return { compare: [{ target: "MOD", key, near: 0 }], success, failure: [{ request_range: { key } }] };
}

function readInstead({ f, value }: PlannedOperation): Pick<PlannedOperation, "f" | "value"> {
  return f === "watch" || f === "kv/range" ? { f, value } : { f: "kv/range", value: ALL_KEYS };
}

/** Returns the kinds of operation for a run. Each kind is repeated according to its weight, for a uniform pick. */
function drawKinds(random: Random, { settings }: EtcdContext): readonly Kind[] {
  const kinds = KINDS.flatMap((kind) => {
    const factor = random.pick([0, 1, 1, 1, 2]);
    if (kind === "compact" && settings.compactions === "none") return [];
    if (LEASE_KINDS.includes(kind)) return settings.hasLeases ? Array<Kind>(WEIGHTS[kind]).fill(kind) : [];
    return Array<Kind>(WEIGHTS[kind] * factor).fill(kind);
  });
  return kinds.includes("put") ? kinds : [...kinds, ...Array<Kind>(WEIGHTS.put).fill("put")];
}

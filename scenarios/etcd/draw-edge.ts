/** Generates unusual operations: requests at the limits of the API, and the wire-level operations of direct.ts. */
import { DRILL_MEMBER } from "../../checkers/etcd/alarms.ts";
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { ENUMS } from "../../systems/etcd/messages.ts";
import { type Draw, drawRange } from "./draw.ts";
import { ALL_KEYS } from "./keys.ts";
import { OPERATIONS_MAX } from "./settings.ts";

export type Asked = Pick<PlannedOperation, "f" | "value">;

const STEP_US_MAX = 40_000;
const STALL_US_MAX = 800_000;
const TTL_MAX = 9_000_000_000;
/** A nesting depth of transactions that exceeds the decoder's limit. */
const NESTED_TOO_DEEP = 160;

/** Draws a read or lease renewal that is sent to all members at once, so that a deposed leader still gets requests. */
export function drawAskAll({ random }: Pick<Draw, "random">): Asked {
  const value = random.pick<Fields>([
    { method: "kv/range", asked: ALL_KEYS },
    { method: "kv/txn", asked: { compare: [{ key: "k0" }], failure: [{ request_range: ALL_KEYS }] } },
    { method: "lease/keepalive", asked: {} },
    { method: "lease/keepalive", asked: {} },
    { method: "lease/timetolive", asked: { keys: true } },
    { method: random.pick(["lease/leases", "cluster/member/list", "maintenance/status"]), asked: {} },
  ]);
  return { f: "ask-all", value };
}

/** Draws an operation that creates and cancels several watches on one connection, and sometimes stops reading. */
export function drawWatches({ random, keys }: Pick<Draw, "random" | "keys">): Asked {
  const create = (): Fields => {
    const key = random.pick(keys);
    const range = random.pick<Fields>([
      ALL_KEYS,
      ALL_KEYS,
      { key },
      { range_end: "\0" },
      { key, range_end: random.pick(keys) },
      {},
    ]);
    const flags = ["prev_kv", "fragment", "progress_notify"].map((name) => [name, random.chance(500_000)]);
    const filters = random.pick([[], [], ["NOPUT"], ["NODELETE"], ENUMS.FilterType]);
    const create_request = { ...range, ...Object.fromEntries(flags), filters, watch_id: random.pick([0, 0, 1, 2]) };
    return {
      create_request,
      ...(random.chance(600_000) ? { startBack: random.pick([random.between(-3, 12), random.between(12, 60)]) } : {}),
    };
  };
  const other = (): Fields =>
    random.pick([{ cancel_request: { watch_id: random.below(3) } }, { progress_request: {} }, {}]);
  const steps = Array.from({ length: random.between(2, 7) }, (_, i) => ({
    ...(i === 0 || random.chance(550_000) ? create() : other()),
    forUs: random.logarithmic(100, STEP_US_MAX),
  }));
  const stall = [{ ...other(), isStalled: true, forUs: random.between(STEP_US_MAX, STALL_US_MAX) }];
  const last = { forUs: random.logarithmic(STEP_US_MAX, 10 * STEP_US_MAX) };
  return { f: "watch-many", value: { steps: [...steps, ...(random.chance(400_000) ? stall : []), last] } };
}

/** Draws a request at the limits of the API. Use it only for a cluster whose membership does not change. */
export function drawEdge(draw: Draw): Asked {
  const kind = draw.random.below(100);
  if (kind < 35) return { f: "kv/txn", value: drawEdgeTxn(draw) };
  if (kind < 55) return drawEdgeKeys(draw);
  return kind < 80 ? drawEdgeServices(draw) : drawEdgeWire(draw);
}

export function drawEdgeTxn(draw: Draw): Fields {
  const { random, keys, value } = draw;
  const key = random.pick(keys);
  const put = { request_put: { key, value } };
  const range = { request_range: { key, count_only: true } };
  const deletion = { request_delete_range: random.pick<Fields>([{ key }, { key, range_end: `${key}0` }]) };
  const nested = (...success: Fields[]): Fields => ({
    request_txn: { [random.pick(["success", "failure"])]: success },
  });
  const some = (count: number): Fields[] => Array.from({ length: count }, () => range);
  const write = (): Fields =>
    random.pick([put, deletion, nested(put), nested(deletion), { request_txn: { success: [put], failure: [put] } }]);
  const twice = [write(), write()];
  const old = (): Fields => ({ request_range: { ...drawRange(draw), serializable: random.chance(700_000) } });
  const operations = random.pick<readonly Fields[]>([
    twice,
    twice,
    twice,
    [old(), old()],
    [old()],
    [{ request_put: { key, value, ...random.pick<Fields>([{ lease: "11" }, { isLeased: true }]) } }],
    [
      {
        request_put: {
          key: `${key}-absent`,
          ...random.pick<Fields>([{ ignore_lease: true }, { ignore_value: true, lease: "99" }]),
        },
      },
    ],
    [{ request_range: { key, back: random.pick([-50, -1, 0, 3, 70]) } }, ...random.pick([[], [put]])],
    [
      random.pick<Fields>([
        {},
        { ...range, ...deletion },
        { request_range: {} },
        { request_delete_range: {} },
        { request_put: { value } },
      ]),
    ],
    random.pick([some(OPERATIONS_MAX), [nested(...some(OPERATIONS_MAX - random.below(2)))]]),
  ]);
  const compare = random.pick<readonly Fields[]>([[], [], [], [{ key, version: 0, result: "GREATER" }]]);
  return {
    compare: random.chance(40_000) ? [{}] : compare,
    [random.pick(["success", "success", "failure"])]: operations,
  };
}

function drawEdgeKeys({ random, keys, value }: Draw): Asked {
  const key = random.pick(keys);
  return random.pick<Asked>([
    { f: random.pick(["kv/range", "kv/deleterange"]), value: {} },
    { f: "kv/range", value: { ...ALL_KEYS, limit: -1, revision: random.pick([0, -1]) } },
    { f: "kv/range", value: { ...ALL_KEYS, limit: random.below(3), sort_target: random.pick(ENUMS.SortTarget) } },
    { f: "kv/range", value: { ...ALL_KEYS, max_mod_revision: random.pick([0x4000_0000, Number.MAX_SAFE_INTEGER]) } },
    { f: "kv/range", value: { key: "l", range_end: key } },
    { f: "kv/range", value: { key, back: random.between(-2, 8) } },
    { f: "kv/put", value: { key: `${key}\0\xff`, value: `${value}\0\x80\xff` } },
    { f: "kv/deleterange", value: { key, range_end: `${key}\x01` } },
    { f: "kv/compaction", value: { back: random.pick([-50, 1_000]) } },
    { f: "maintenance/hashkv", value: random.pick<Fields>([{}, { back: -50 }, { back: random.between(0, 40) }]) },
  ]);
}

function drawEdgeServices({ random, value }: Draw): Asked {
  const alarm = random.pick(ENUMS.AlarmType);
  const ID = random.pick(["-5", "9223372036854775807"]);
  const url = "http://n1:7000";
  return random.pick<Asked>([
    { f: "lease/grant", value: { ID, TTL: random.pick([-1, 0, 1, TTL_MAX]) } },
    { f: "lease/grant", value: { TTL: random.between(0, 2) } },
    { f: random.pick(["lease/keepalive", "lease/timetolive", "lease/revoke"]), value: { ID } },
    { f: "lock/lock", value: { name: `k.${value}`, lease: "0" } },
    { f: "election/campaign", value: { name: `k.${value}`, lease: random.pick(["0", "99"]), value } },
    { f: "maintenance/alarm", value: { action: "GET", alarm } },
    { f: "maintenance/alarm", value: { action: random.pick(ENUMS.AlarmAction), alarm, memberID: DRILL_MEMBER } },
    { f: "maintenance/status", value: {} },
    { f: "cluster/member/add", value: { peerURLs: random.pick([[url], [url, url], [], ["http://nö:7000"]]) } },
    { f: "cluster/member/start", value: { name: random.pick(["n1", "nö"]), boot: 1 } },
    { f: "cluster/member/promote", value: { ID: DRILL_MEMBER } },
  ]);
}

function drawEdgeWire(draw: Draw): Asked {
  const { random } = draw;
  const command = (): Fields =>
    random.chance(750_000)
      ? { method: "kv/deleterange", asked: { key: "k-absent" } }
      : { method: "kv/txn", asked: { success: [{ request_delete_range: { key: "k-absent" } }] } };
  const steps = Array.from({ length: 4 }, () => ({ ...command(), sequence: random.between(1, 3) }));
  return random.pick<Asked>([
    { f: "ask-newer", value: { method: "kv/range", asked: drawRange(draw) } },
    { f: "ask-malformed", value: drawMalformed(random) },
    { f: "ask-malformed", value: drawMalformed(random) },
    { f: "repeat", value: { steps } },
  ]);
}

function drawMalformed(random: Random): Fields {
  const ofRange = [
    "\x0a\x02k", // the key is truncated
    "\x0a\x01k\x18", // the `limit` field is truncated
    "\x08\x01", // the key has the wire type of a number
    "\x0a\x01k\x28\x09", // the sort order is invalid
    `\x0a\x01k\x18${"\x80".repeat(10)}\x00`, // the limit has more than 64 bits
    "\x0a\x01k\xd3\x05", // the wire type is invalid
    `\x0a${"\xff".repeat(9)}\x01k`, // the key has a negative length
  ];
  const others = [
    { method: "kv/none", body: "" },
    { method: "kv/txn", body: nestedTxns(NESTED_TOO_DEEP) },
  ];
  return random.pick<Fields>([...ofRange.map((body) => ({ method: "kv/range", body })), ...others]);
}

function nestedTxns(depth: number): string {
  const field = (tag: string, bytes: string): string =>
    tag + String.fromCharCode(128 | (bytes.length & 127), bytes.length >> 7) + bytes;
  return depth === 0 ? "" : field("\x12", field("\x22", nestedTxns(depth - 1)));
}

/**
 * Generates random requests for all methods and options, including some that the store must refuse.
 * tests/etcd/coverage.long.test.ts checks what the workloads reach.
 */
import { DRILL_MEMBER } from "../../checkers/etcd/alarms.ts";
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { type Draw, drawPut, drawRange, drawTxn } from "./draw.ts";
import { ALL_KEYS } from "./keys.ts";
import { OPERATIONS_MAX } from "./settings.ts";

type Asked = Pick<PlannedOperation, "f" | "value">;

/** The length of a value that exceeds the request size limit in runs where the setting `requestBytesMax` is small. */
const LONG_VALUE_CHARACTERS = 3_000;
const OBSERVE_US_MAX = 200_000;
const TTL_TOO_LARGE = 9_000_000_001;
/**
 * The lease ids that clients choose. There are only two, so requests often find an existing lease and sometimes do not.
 */
const LEASES: readonly string[] = ["11", "12"];
const ELECTIONS: readonly string[] = ["k.e0", "k.e1"];

export function drawAny(draw: Draw): Asked {
  const { random } = draw;
  const kind = random.below(100);
  if (kind < 20) return { f: "kv/range", value: { ...drawRange(draw), serializable: random.chance(300_000) } };
  if (kind < 30) return { f: "kv/put", value: drawPut(draw) };
  if (kind < 36) return { f: "kv/deleterange", value: { key: random.pick(draw.keys), range_end: "k3", prev_kv: true } };
  if (kind < 52) return { f: "kv/txn", value: drawTxn(draw) };
  if (kind < 66) return drawLease(draw);
  if (kind < 80) return drawElection(draw);
  return kind < 90 ? drawMaintenance(draw) : drawRefused(draw);
}

function drawLease({ random }: Draw): Asked {
  const ID = random.pick(LEASES);
  const grant = { f: "lease/grant", value: { ID, TTL: random.between(1, 4) } };
  return random.pick<Asked>([
    grant,
    grant,
    grant,
    { f: "lease/timetolive", value: { keys: random.chance(500_000) } },
    { f: "lease/timetolive", value: { ID } },
    { f: "lease/revoke", value: { ID } },
    { f: "lease/leases", value: {} },
  ]);
}

/** Draws an election or lock request. The client fills in its own `lease`, `leader` and `key` later (knowledge.ts). */
function drawElection({ random, value }: Draw): Asked {
  const name = random.pick(ELECTIONS);
  const campaign = { f: "election/campaign", value: { name, value } };
  return random.pick<Asked>([
    campaign,
    campaign,
    campaign,
    { f: "election/proclaim", value: { value } },
    { f: "election/leader", value: { name } },
    { f: "election/leader", value: { name } },
    { f: "election/observe", value: { name, forUs: random.between(1, OBSERVE_US_MAX) } },
    { f: "election/resign", value: {} },
    { f: "lock/lock", value: { name: "k.l" } },
    { f: "lock/unlock", value: {} },
  ]);
}

function drawMaintenance({ random }: Draw): Asked {
  const back = random.between(0, 3);
  const alarm = { memberID: DRILL_MEMBER, alarm: random.pick(["NOSPACE", "CORRUPT"]) };
  return random.pick<Asked>([
    { f: "maintenance/status", value: {} },
    { f: "maintenance/hash", value: {} },
    { f: "maintenance/defragment", value: {} },
    { f: "maintenance/snapshot", value: {} },
    { f: "maintenance/alarm", value: { ...alarm, action: "ACTIVATE" } },
    { f: "maintenance/alarm", value: random.pick<Fields>([{}, { ...alarm, action: "DEACTIVATE" }]) },
    { f: "maintenance/transfer-leadership", value: { targetID: String(random.between(1, 5)) } },
    { f: "cluster/member/list", value: {} },
    { f: "maintenance/hashkv", value: { back } },
    { f: "kv/compaction", value: { back: 30 + back, physical: true } },
  ]);
}

function drawRefused({ random, keys, value }: Draw): Asked {
  const key = random.pick(keys);
  const put = (fields: Fields): Asked => ({ f: "kv/put", value: { key, ...fields } });
  const request_put = { key, value };
  return random.pick<Asked>([
    put({ key: "" }),
    put({ value, ignore_value: true }),
    put({ lease: "11", ignore_lease: true }),
    put({ value, lease: "99" }),
    put({ value: `${value}.${"x".repeat(LONG_VALUE_CHARACTERS)}` }),
    { f: "kv/range", value: { ...ALL_KEYS, back: -1_000 } },
    { f: "kv/range", value: { ...ALL_KEYS, back: 1_000 } },
    { f: "kv/txn", value: { success: [{ request_put }, { request_put }] } },
    {
      f: "kv/txn",
      value: { success: Array.from({ length: OPERATIONS_MAX + 1 }, () => ({ request_range: { key } })) },
    },
    { f: "lease/grant", value: { TTL: TTL_TOO_LARGE } },
    { f: "cluster/member/add", value: { peerURLs: ["nowhere"] } },
    { f: "cluster/member/remove", value: { ID: DRILL_MEMBER } },
    { f: "cluster/member/promote", value: { ID: "1" } },
  ]);
}

/** The witnesses of the gateway's bugs: short scripts for two instances, with constant latency. */
import * as path from "node:path";
import { execute } from "../../../run/execute.ts";
import type { Scenario } from "../../../run/scenario.ts";
import { type Case, expectStep, type Witness } from "../../witness.fixture.ts";
import type { Emit } from "../client.ts";
import { gatewayFrom } from "../gateway.ts";
import { eventType, fn, operationOf, type Step, space, subscription } from "../workload.ts";

/** One of the clients 0, 1 and 2 asks g1, g2 and g1 at this time. */
type Line = readonly [timeMs: number, client: number, ...step: Step];

const SETTINGS = {
  clients: 3,
  ...{ chaosUs: 2_500_000, latencyUs: 2_000, isSteady: true, isFifo: true, retentionMs: 200, maxStaleMs: 400 },
  ...{ etcdTimeoutMs: 200, functionTimeoutMs: 250, drainTimeoutMs: 2_000, backlog: 4, concurrency: 1 },
};
const ORDERS = subscription("async", "order", "f");
const FIRST = [space("a"), fn("f"), fn("g"), eventType("order"), ORDERS];
const CUT_OFF = { kind: "partition", shape: "isolate", hosts: ["g2"], atUs: 1_000_000, forUs: 1_000_000 };
/** The connection of g2 to etcd breaks for long, while its functions stay in reach. */
const NO_ETCD = { kind: "partition", shape: "link", links: ["e1>g2"], atUs: 1_000_000, forUs: 1_500_000 };

function emit(timeMs: number, client: number, more: Partial<Emit> = {}): Line {
  return [timeMs, client, "emit", { space: "a", method: "POST", path: "/", type: "order", ...more }];
}

function script(lines: readonly Line[], faults: readonly object[] = []): Witness {
  const workload = [
    operationOf(0, ["await", {}], 0),
    ...FIRST.map((change) => operationOf(0, ["create", change], 0)),
    ...lines.map(([timeMs, client, ...step]) => operationOf(client, step, client, timeMs * 1000)),
  ];
  return async (root) => {
    const scenario: Scenario = {
      ...gatewayFrom(path.join(root, "systems/gateway/node/guest.ts")),
      livenessOperations: () => [],
      floors: { operationsMin: FIRST.length },
    };
    const input = { seed: "witness", settings: SETTINGS, workload, plan: { format: 1, faults } };
    const { result } = await execute(scenario, input, { goesOnAfterMonitors: true });
    expectStep(result.verdict !== "unknown", "the first configuration");
    const failed = result.properties.filter(({ verdict }) => verdict === "invalid");
    return { violated: failed.map(({ name }) => name), told: failed[0]?.reason ?? "Every property held." };
  };
}

const SYNC_F = subscription("sync", "order", "f", "/users/:id");
const SYNC_G = subscription("sync", "order", "g", "/users/me");
const SLOW = { behaviour: "slow", headers: { authorization: "good" } } as const;

export const CASES: { readonly [id: string]: Case } = {
  "PUB-47": { witness: script([emit(1_000, 1)]), breaks: ["caches", "responses"] },
  "GATE-1": {
    witness: script([[1_100, 0, "delete", ORDERS], [1_200, 0, "update", fn("g")], emit(2_900, 1)], [CUT_OFF]),
    breaks: ["caches", "subscribed"],
  },
  "GATE-2": { witness: script([[1_000, 0, "update", ORDERS], emit(1_100, 1)]), breaks: ["at-most-once"] },
  "GATE-3": {
    witness: script([
      [1_000, 0, "delete", fn("g")],
      [1_001, 1, "update", fn("g")],
    ]),
    breaks: ["configuration"],
  },
  "GATE-4": {
    witness: script([
      [1_000, 0, "create", SYNC_G],
      [1_001, 1, "delete", fn("g")],
    ]),
    breaks: ["no-dangling-reference"],
  },
  "GATE-5": {
    witness: script([
      [1_000, 0, "create", SYNC_F],
      [1_001, 1, "create", SYNC_G],
    ]),
    breaks: ["one-sync-subscriber"],
  },
  "GATE-6": {
    witness: script([[0, 0, "create", subscription("async", "eventgateway.function.invoked", "g")], emit(1_000, 1)]),
    breaks: ["intact"],
  },
  "GATE-7": {
    witness: script(
      [
        emit(990, 1, { behaviour: "silent" }),
        [0, 0, "create", eventType("refund", { authorizerId: "g" })],
        emit(0, 1, { ...SLOW, type: "refund" }),
      ],
      [{ kind: "stop", hosts: ["g2"], atUs: 1_015_000, forUs: 1_000_000 }],
    ),
    breaks: ["drains"],
  },
  "GATE-8": {
    witness: script(Array.from({ length: 5 }, () => emit(1_000, 1, { behaviour: "silent" }))),
    breaks: ["accounted"],
  },
  "GATE-9": { witness: script([[1_100, 0, "delete", ORDERS], emit(1_600, 1)], [NO_ETCD]), breaks: ["subscribed"] },
};

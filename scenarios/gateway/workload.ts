/**
 * The gateway's workload: an initial configuration, followed by rounds in which the clients act at the same instant.
 */
import { HTTP_REQUEST } from "../../checkers/gateway/events.ts";
import { type Fields, SYSTEM_PREFIX } from "../../checkers/gateway/model.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import type { Random } from "../../sim/random.ts";
import { drawStretches } from "../pace.ts";
import type { Change, Emit } from "./client.ts";

export type Step = readonly [f: string, value: Change | Emit];

/** The time of the first round, by which the initial configuration is complete. */
export const START_US = 1_100_000;
export const ROUND_US = 110_000;
/**
 * The number of clients that act in rounds. Any further clients are operators, which keep creating and deleting
 * functions.
 */
const RACERS = 3;
const ROTATION_US = 330_000;
const ORIGIN = "https://shop.example";

export const space = (name: string): Change => ({ space: name, kind: "spaces", fields: { name } });
const record = (kind: string, fields: Fields, space = "a"): Change => ({ space, kind, fields });
export const fn = (functionId: string, space = "a"): Change => record("functions", { functionId }, space);
export const eventType = (name: string, more: Fields = {}): Change => record("eventtypes", { name, ...more });
export const subscription = (
  type: string,
  eventType: string,
  functionId: string,
  path = "/",
  method = "POST",
): Change => record("subscriptions", { type, eventType, functionId, method, path });
const inB = (change: Change): Change => ({ ...change, space: "b" });

const F = fn("f");
const G = fn("g");
const SPARE = fn("spare");
const ORDERS = subscription("async", "order", "f");
const GUARDED = subscription("async", "refund", "f");
const CORS = record("cors", { method: "POST", path: "/", allowedOrigins: [ORIGIN] });
const ASYNC = [ORDERS, GUARDED, subscription("async", "order", "g", "/*rest")];
const SYNC = ["/users/:id", "/users/me", "/:kind/7", "/users/*rest", "/users", "/"].flatMap((path) => [
  subscription("sync", "order", "f", path),
  subscription("sync", "order", "g", path),
]);
const SYSTEM = ["event.received", "function.invoking", "function.invoked", "function.invocationFailed"].map((name) =>
  subscription("async", SYSTEM_PREFIX + name, "g"),
);

/**
 * Optional groups of records for the initial configuration. A run uses only some, because one change costs more to
 * simulate than several events.
 */
const EXTRAS: readonly (readonly Change[])[] = [
  // Records with the same names in a second space, to test that spaces are isolated.
  [space("b"), inB(F), inB(eventType("order")), inB(ORDERS)],
  [eventType(HTTP_REQUEST), subscription("sync", HTTP_REQUEST, "f", "/*rest"), CORS],
  [subscription("sync", "refund", "g", "/users/:id"), subscription("sync", "order", "g", "/*rest", "PUT")],
];

/**
 * A race between configuration changes: the steps that prepare it, the concurrent steps, and the steps that clean up.
 */
type Race = { readonly before?: readonly Step[]; readonly racing: readonly Step[]; readonly after?: readonly Step[] };

function drawRace(random: Random): Race {
  const user = random.pick([subscription("async", "order", "spare"), eventType("spare", { authorizerId: "spare" })]);
  const one = random.pick(SYNC);
  const other = random.pick(SYNC);
  const changed = random.pick([...ASYNC, ...ASYNC, random.pick(SYSTEM), SPARE, CORS]);
  const [parent, child] = random.pick([
    [SPARE, user],
    [SPARE, user],
    [eventType("spare"), subscription("async", "spare", "f")],
    [space("c"), fn("f", "c")],
  ] as const);
  const guard = (authorizerId: string): Change => eventType("refund", { authorizerId });
  const spoiled = random.pick([ORDERS, GUARDED, guard("g"), eventType("order"), F, G]);
  const unused = random.pick([SPARE, eventType("spare")]);
  return random.pick<Race>([
    {
      before: [
        ["create", unused],
        ["update", { ...spoiled, isMalformed: true }],
      ],
      racing: [
        ["delete", unused],
        [random.pick(["get", "list"]), spoiled],
        ["update", GUARDED],
      ],
      after: [["update", spoiled]],
    },
    {
      before: [["create", parent]],
      racing: [
        ["delete", parent],
        ["create", child],
        ["get", parent],
      ],
      after: [["delete", child]],
    },
    {
      before: [["create", changed]],
      racing: [
        ["delete", changed],
        ["update", changed],
        ["delete", changed],
      ],
    },
    {
      racing: [
        ["create", one],
        ["create", other],
        ["list", one],
      ],
      after: [
        ["delete", one],
        ["delete", other],
      ],
    },
    {
      racing: [
        ["update", random.pick([F, G])],
        ["update", random.pick([guard("f"), guard("g"), eventType("refund")])],
      ],
    },
    {
      racing: [
        ["delete", random.pick(ASYNC)],
        ["create", random.pick([...ASYNC, ...SYSTEM])],
        ["delete", random.pick([F, eventType("order"), space("a")])],
      ],
    },
  ]);
}

function drawEmit(random: Random): Step {
  const type = random.pick(["order", "order", "order", "order", "order", "refund", "refund", HTTP_REQUEST]);
  const authorization = random.pick(["good", "good", "good", "good", "wrong", "expired", "garbled"]);
  const origin = random.chance(80_000) ? { origin: random.pick([ORIGIN, ORIGIN, "https://other.example"]) } : {};
  const emit: Emit = {
    space: random.chance(880_000) ? "a" : random.pick(["b", "b", "c"]),
    method: random.chance(900_000) ? "POST" : "PUT",
    path: random.chance(600_000)
      ? "/"
      : random.pick(["/users/7", "/users/7", "/users/me", "/users", "/users/7/x", "/files/7"]),
    type,
    isStructured: random.chance(500_000),
    behaviour: random.chance(880_000)
      ? random.pick(["quick", "slow"])
      : random.pick(["error", "error", "silent", "close"]),
    headers: { authorization, ...origin },
  };
  return ["emit", emit];
}

export function operationOf(
  process: number,
  [f, value]: readonly [string, object],
  at: number,
  untilUs = 0,
): PlannedOperation {
  return { process, afterUs: 0, f, value: { ...value, at, untilUs } };
}

function firstConfiguration(random: Random): Change[] {
  const types = [eventType("order"), eventType("refund", { authorizerId: "g" })];
  const subscriptions = [...ASYNC, random.pick(SYNC), ...SYSTEM.filter(() => random.chance(300_000))];
  return [space("a"), F, G, ...types, ...subscriptions, ...EXTRAS.filter(() => random.chance(400_000)).flat()];
}

/**
 * Plans the operations of an operator, which creates and deletes functions through one instance. The other clients are
 * soon all blocked on a faulty instance. Without operators, the configuration would not change just when a cache can
 * miss a change.
 */
function rotation(random: Random, process: number, endUs: number): PlannedOperation[] {
  const operations: PlannedOperation[] = [];
  const own = (n: number): Change => fn(`own-${process}-${n}`);
  let untilUs = START_US - random.between(1, ROTATION_US);
  for (let i = 0; untilUs < endUs; i++, untilUs += ROTATION_US)
    operations.push(operationOf(process, [i % 2 === 0 ? "create" : "delete", own(i >> 1)], process, untilUs));
  return operations;
}

export function drawOperations(random: Random, clients: number, endUs: number, isVaried: boolean): PlannedOperation[] {
  const steps: (readonly [string, object])[] = firstConfiguration(random).map((change) => ["create", change]);
  const operations = [operationOf(0, ["await", {}], 0), ...steps.map((step) => operationOf(0, step, 0))];
  const stretches = isVaried ? drawStretches(random.fork("pace"), endUs - START_US) : [];
  let left: readonly Step[] = [];
  for (let untilUs = START_US; untilUs < endUs; untilUs += ROUND_US) {
    const sinceUs = untilUs - START_US;
    const pace = stretches.find(({ fromUs, toUs }) => sinceUs >= fromUs && sinceUs < toUs)?.kind;
    if (pace === "sparse" && random.chance(800_000)) continue;
    // Send consecutive steps to different instances, because one instance executes its changes one at a time.
    const first = random.below(RACERS);
    const at = random.below(6);
    const add = (step: Step, i: number, timeUs: number): void =>
      void operations.push(operationOf((first + i) % RACERS, step, at + i, timeUs));
    if (pace === undefined) {
      for (const [i, step] of left.entries()) add(step, i, untilUs - ROUND_US / 2);
      const { before = [], racing = [], after = [] } = random.chance(300_000) ? drawRace(random) : {};
      for (const step of before) add(step, 0, untilUs - ROUND_US / 2);
      for (const [i, step] of racing.entries()) add(step, i, untilUs);
      left = after;
    }
    // Occasionally send a burst of events, to fill an instance's backlog.
    const count = random.chance(100_000) ? 3 * RACERS : random.between(1, RACERS);
    for (let i = 0; i < count; i++) add(drawEmit(random), i, untilUs);
  }
  for (let process = RACERS; process < clients; process++) operations.push(...rotation(random, process, endUs));
  return operations;
}

/**
 * Returns the operations that must succeed after healing: two configuration changes and an event, through the client's
 * own instance.
 */
export function livenessOperations(process: number): PlannedOperation[] {
  const own = "alive";
  return [
    operationOf(process, ["ensure", space(own)], process),
    operationOf(process, ["ensure", record("eventtypes", { name: "ping" }, own)], process),
    operationOf(process, ["emit", { space: own, method: "POST", path: "/", type: "ping" }], process),
  ];
}

/**
 * The kv-lease scenario: locks, elections and leases across leader changes. A client acquires a lock with a new lease,
 * may renew the lease, writes the key that the lock guards, and then releases or abandons the lock. Elections are used
 * in the same way.
 */
import type { Fields } from "../../checkers/etcd/requests.ts";
import type { PlainJson } from "../../checkers/history.ts";
import type { Random } from "../../sim/random.ts";
import type { PlannedOperation, Scenario } from "../../run/scenario.ts";
import { paced } from "../pace.ts";
import { listed } from "./index.ts";
import { etcdScenario } from "./base.ts";
import { etcdLocks } from "./checks.ts";
import { drawAskAll } from "./draw-edge.ts";
import { ALL_KEYS } from "./keys.ts";
import type { EtcdContext } from "./settings.ts";
import { watching, WATCHERS } from "./workload.ts";

const ROUNDS_PER_PROCESS = 30;
const LOCKS: readonly string[] = ["k.a", "k.b"];
const ELECTION = "k.e";
const ELECTIONS_PER_MILLION = 250_000;
/** Maximum time to live of a lease, in seconds. A member may be without a leader for longer than this. */
const TTL_MAX = 3;
/** Maximum duration of an observation of the election, long enough to see other clients win and proclaim. */
const OBSERVE_US_MAX = 1_000_000;
const ASK_ALL_PER_MILLION = 300_000;
const STEPS_MAX = 8;
/**
 * Maximum duration of a client's occasional long pause. It exceeds the shortest leases, so a holder can lose its lock.
 */
const PAUSE_US_MAX = 1_500_000;

type Step = Pick<PlannedOperation, "f" | "value">;

export const kvLease: Scenario = etcdScenario({
  ...listed("kv-lease"),
  settings: {
    hasLeases: { kind: "choice", of: [true], about: "all operations involve leases" },
    // The chaos phase is long because an abandoned lock blocks all waiters for up to TTL_MAX seconds.
    chaosUs: {
      kind: "integer",
      min: 9_000_000,
      max: 12_000_000,
      about: "length of the chaos phase, in microseconds of simulation time",
    },
  },
  ttlUsMax: TTL_MAX * 1_000_000,
  operations: lockOperations,
  checks: [etcdLocks()],
});

export function lockOperations(
  random: Random,
  context: EtcdContext,
  rounds: number = ROUNDS_PER_PROCESS,
): PlannedOperation[] {
  const { settings, clients } = context;
  const operations: PlannedOperation[] = [];
  const everywhere = random.fork("ask-all");
  for (let round = 0; round < rounds; round++) {
    for (let process = 0; process < clients.length; process++) {
      const steps = process < WATCHERS ? lookOf(random, process) : roundOf(random, `p${process}.${round}`);
      for (const step of steps) {
        const isPause = random.chance(100_000);
        operations.push({ process, afterUs: random.between(0, isPause ? PAUSE_US_MAX : settings.thinkUsMax), ...step });
        if (step.f === "lease/keepalive" && everywhere.chance(ASK_ALL_PER_MILLION))
          operations.push({ process, afterUs: 0, ...drawAskAll({ random: everywhere }) });
      }
    }
  }
  return paced(operations, random, settings, { operationUs: 4 * settings.latencyUs, asRead: keptAlive });
}

/**
 * Returns one round of steps for a watcher process. The second watcher also observes the election between its watches.
 */
function lookOf(random: Random, process: number): readonly Step[] {
  const observe = { f: "election/observe", value: { name: ELECTION, forUs: random.between(1, OBSERVE_US_MAX) } };
  return process === 0 ? [watching(random, process)] : [watching(random, process), observe];
}

function roundOf(random: Random, value: string): readonly Step[] {
  return random.chance(ELECTIONS_PER_MILLION) ? electionOf(random, value) : lockOf(random, value);
}

/**
 * Returns one round of an election. The client campaigns, then renews its lease, proclaims values or queries the
 * leader, and may resign.
 */
function electionOf(random: Random, value: string): readonly Step[] {
  const held = Array.from({ length: random.between(0, STEPS_MAX) }, (_, i) =>
    random.pick<Step>([
      { f: "lease/keepalive", value: {} },
      { f: "election/proclaim", value: { value: `${value}.${i}` } },
      { f: "election/leader", value: { name: ELECTION } },
    ]),
  );
  if (random.chance(300_000)) held.push({ f: "keep-alive", value: { forUs: random.between(1, PAUSE_US_MAX) } });
  const grant = { f: "lease/grant", value: { TTL: random.between(1, TTL_MAX) } };
  const resign = { f: "election/resign", value: {} };
  // Imitate a duplicate of the first resignation that arrives after the client's next campaign.
  const again = [
    resign,
    { f: "election/campaign", value: { name: ELECTION, value: `${value}+` } },
    { ...resign, value: { isFormer: true } },
  ];
  const end = random.pick<readonly Step[]>([[], [resign], again]);
  return [grant, { f: "election/campaign", value: { name: ELECTION, value } }, ...held, ...end];
}

function lockOf(random: Random, value: string): readonly Step[] {
  const name = random.pick(LOCKS);
  const held = Array.from(
    { length: random.between(0, STEPS_MAX) },
    (_, i): Step =>
      random.chance(600_000)
        ? { f: "lease/keepalive", value: {} }
        : { f: "kv/txn", value: ifLocked({ key: `${name}.guarded`, value: `${value}.${i}` }) },
  );
  const grant = { f: "lease/grant", value: { TTL: random.between(1, TTL_MAX) } };
  const end = random.pick<readonly Step[]>([[], [{ f: "lock/unlock", value: {} }], [{ f: "lease/revoke", value: {} }]]);
  return [grant, { f: "lock/lock", value: { name } }, ...held, ...end];
}

/**
 * Returns a transaction that writes only if the client's lock key still exists. A guarded write needs this check,
 * because the lock's lease may have expired.
 */
function ifLocked(request_put: Fields): PlainJson {
  return { compare: [{ target: "VERSION", version: 1, isLock: true }], success: [{ request_put }] };
}

function keptAlive({ f, value }: PlannedOperation): Step {
  if (f === "watch" || f === "election/observe") return { f, value };
  return f.startsWith("lease/") ? { f: "lease/keepalive", value: {} } : { f: "kv/range", value: ALL_KEYS };
}

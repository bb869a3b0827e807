/** Fault plans. No disk suffers lasting harm. */
import { generatePlan } from "../../nemesis/draw/generate.ts";
import { FAULT_KINDS, type FaultKind, harmOf } from "../../nemesis/kinds/registry.ts";
import type { Fault, Plan } from "../../nemesis/plan.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import type { Random } from "../../sim/random.ts";
import { MANAGERS, type MysqlContext } from "./settings.ts";

export const KINDS: readonly FaultKind[] = FAULT_KINDS.filter((kind) => harmOf({ kind }) === "passing");

export const POINTS: { readonly message: readonly string[]; readonly mark: readonly string[] } = {
  message: ["open", "close", "replicate", "stop", "detach", "load", "prune", "swap"],
  mark: ["mysql.step-done", "mysql.chunk-copied", "mysql.lossless-failover"],
};

const briefly = (random: Random): number => random.logarithmic(50_000, 1_500_000);

/** The host dies, freezes or is cut off. */
function outage(random: Random, host: string, forUs: number): Fault {
  const kind = random.pick(["kill", "power-loss", "pause", "partition"] as const);
  return (
    kind === "partition" ? { kind, shape: "isolate", hosts: [host], forUs } : { kind, hosts: [host], forUs }
  ) as Fault;
}

/** The primary goes on serving clients and replicas, but the managers cannot reach it. */
function hidePrimary(atUs: number, forUs: number): Fault {
  return {
    kind: "partition",
    shape: "link",
    links: MANAGERS.map((manager) => `${manager}>primary` as const),
    atUs,
    forUs,
  };
}

/** A replica falls behind or restarts, and then the primary fails. */
function losePrimary(random: Random, atUs: number): Fault[] {
  const forUs = random.between(400_000, 1_500_000);
  const faults = [random.chance(300_000) ? hidePrimary(atUs, forUs) : { ...outage(random, "primary", forUs), atUs }];
  const leadUs = random.between(1, 200_000);
  const link = `primary>${random.pick(["standby", "active"])}` as const;
  if (random.chance(500_000))
    faults.push({ kind: "partition", shape: "link", links: [link], atUs: atUs - leadUs, forUs: leadUs });
  if (random.chance(300_000))
    faults.push({ ...outage(random, random.pick(["standby", "active"]), briefly(random)), atUs });
  return faults;
}

/** Hits a manager between two steps, or either end of one of its calls. */
function interrupt(random: Random, afterUs: number): Fault[] {
  const when = random.chance(500_000)
    ? ({ on: "mark", name: random.pick(POINTS.mark), afterUs, count: 1 } as const)
    : ({ on: "message", name: random.pick(POINTS.message), afterUs, count: 1 } as const);
  return [{ ...outage(random, random.pick(["trigger", "trigger", "primary", ...MANAGERS]), briefly(random)), when }];
}

/** A few faults of any kind, and some aimed at the primary and at the managers' steps. */
export function drawPlan(random: Random, { nodes, clients, settings }: MysqlContext): Plan {
  const endUs = chaosEndUs(settings);
  const where = { nodes, clients, groups: ["rack1", "rack2", "rack3"], targets: ["primary"], startUs: SETUP_US, endUs };
  const intensityPerMille = random.pick([50, 200, 600]);
  const swarm = generatePlan(random.fork("swarm"), { ...where, kinds: KINDS, points: POINTS, intensityPerMille });
  const faults = swarm.faults.filter((fault) => harmOf(fault) === "passing");
  for (let count = random.between(1, 3); count > 0; count--)
    faults.push(...random.pick([losePrimary, interrupt])(random, random.between(SETUP_US + 200_000, endUs - 500_000)));
  return { format: 1, faults };
}

export const OUTAGE_US = 1_100_000;

/** The primary is out of reach until the chaos phase ends, and one replica has fallen behind just before. */
export function failoverPlan(random: Random): Plan {
  const forUs = 3_600_000_000;
  const leadUs = random.between(1, 300_000);
  const link = `db1>${random.pick(["db2", "db3"])}` as const;
  const lag: Fault = { kind: "partition", shape: "link", links: [link], atUs: OUTAGE_US - leadUs, forUs: leadUs };
  const loss = random.chance(300_000)
    ? hidePrimary(OUTAGE_US, forUs)
    : { ...outage(random, "db1", forUs), atUs: OUTAGE_US };
  return { format: 1, faults: [lag, loss] };
}

/** Fault plans for the MySQL scenarios. They contain no fault that permanently damages a disk. */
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

/** Draws a fault that crashes, pauses or isolates the host for `forUs`. */
function outage(random: Random, host: string, forUs: number): Fault {
  const kind = random.pick(["kill", "power-loss", "pause", "partition"] as const);
  return (
    kind === "partition" ? { kind, shape: "isolate", hosts: [host], forUs } : { kind, hosts: [host], forUs }
  ) as Fault;
}

/** Returns a partition that stops the managers from reaching the primary, which still serves clients and replicas. */
function hidePrimary(atUs: number, forUs: number): Fault {
  return {
    kind: "partition",
    shape: "link",
    links: MANAGERS.map((manager) => `${manager}>primary` as const),
    atUs,
    forUs,
  };
}

/**
 * Draws an outage of the primary. A replica may fall behind just before it, and a replica may fail at the same time.
 */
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

/**
 * Draws an outage that is triggered by a manager's step or call. It hits the triggering host, the primary or a manager.
 */
function interrupt(random: Random, afterUs: number): Fault[] {
  const when = random.chance(500_000)
    ? ({ on: "mark", name: random.pick(POINTS.mark), afterUs, count: 1 } as const)
    : ({ on: "message", name: random.pick(POINTS.message), afterUs, count: 1 } as const);
  return [{ ...outage(random, random.pick(["trigger", "trigger", "primary", ...MANAGERS]), briefly(random)), when }];
}

/**
 * Draws a plan with a few random transient faults, plus one to three fault sequences that target the primary or the
 * managers' steps.
 */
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

/** Draws a plan in which one replica falls behind, and then the primary is unreachable until the chaos phase ends. */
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

/**
 * Fault plans for the supervisor. Only agents' disks are permanently damaged, because a scheduler that has lost its
 * state refuses to start.
 */
import { CONNECTION_KINDS } from "../../nemesis/kinds/connections.ts";
import { generatePlan } from "../../nemesis/draw/generate.ts";
import { FAULT_KINDS, type FaultKind, harmOf, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import type { Fault, Plan } from "../../nemesis/plan.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import type { Random } from "../../sim/random.ts";
import { MANAGER, SCHEDULER, type SupervisorContext } from "./settings.ts";

/**
 * The fault kinds to inject. Undetectable disk faults other than `wipe` are omitted, because they would quarantine the
 * agent for the rest of the run.
 */
export const KINDS: readonly FaultKind[] = [
  ...FAULT_KINDS.filter((kind) => kind === "wipe" || !UNDETECTABLE_KINDS.includes(kind)),
  ...CONNECTION_KINDS,
];

const RESEED_STEPS = ["supervisor.fencing", "supervisor.seed-chosen"];
const CHANGES = ["supervisor.removing", "supervisor.adding", "supervisor.launching", "supervisor.promoting"];

export const POINTS: { readonly message: readonly string[]; readonly mark: readonly string[] } = {
  message: ["launch", "stop", "destroy", "add", "promote", "remove", "members"],
  mark: [...RESEED_STEPS, ...CHANGES],
};

/** The time by which the first cluster usually has all its members. */
const FORMED_US = 2_000_000;

export const LOSSES = ["all-but-one", "machine", "majority-and-machine", "during-promotion"] as const;
export type Loss = (typeof LOSSES)[number];

/**
 * Draws a plan with a few random faults of any kind, plus one to three fault sequences that target the supervisor's
 * steps.
 */
export function drawPlan(random: Random, context: SupervisorContext): Plan {
  const { nodes, clients, settings } = context;
  const endUs = chaosEndUs(settings);
  const where = { nodes, clients, groups: ["rack1", "rack2", "rack3"], targets: ["leader"], startUs: SETUP_US, endUs };
  const intensityPerMille = random.pick([100, 400, 800]);
  const swarm = generatePlan(random.fork("swarm"), { ...where, kinds: KINDS, points: POINTS, intensityPerMille });
  const faults = swarm.faults.map((fault) =>
    harmOf(fault) === "passing" ? fault : ({ ...fault, hosts: [random.pick(["oldest", "newest"])] } as Fault),
  );
  for (let count = random.between(1, 3); count > 0; count--) {
    const attack = random.pick([
      loseQuorum,
      loseQuorum,
      loseQuorum,
      loseMember,
      hideMembers,
      hideMembers,
      interruptChange,
      interruptChange,
    ]);
    faults.push(...attack(random, random.between(FORMED_US, Math.max(FORMED_US, endUs - 2_000_000))));
  }
  if (random.chance(100_000)) faults.push(loseFounder(random));
  return { format: 1, faults };
}

/**
 * Draws a plan with only the given loss of members. A machine lost in `machine` or `majority-and-machine` stays down
 * until the end of the chaos phase.
 */
export function lossPlan(random: Random, loss: Loss): Plan {
  const atUs = FORMED_US + random.below(300_000);
  const machine: Fault = { kind: "power-loss", hosts: ["newest"], atUs, forUs: 3_600_000_000 };
  const others = { hosts: ["all-but-newest"], atUs, forUs: random.between(10_000, 300_000) };
  if (loss === "during-promotion") {
    const when = { on: "mark", name: "supervisor.promoting", afterUs: atUs, count: 1 } as const;
    const second = { ...crash(random, [random.pick(["oldest", "leader"])]), forUs: others.forUs, when };
    return { format: 1, faults: [{ kind: "kill", ...others, hosts: ["newest"] }, second] };
  }
  if (loss === "all-but-one") return { format: 1, faults: [{ kind: "wipe", ...others }] };
  return {
    format: 1,
    faults:
      loss === "machine"
        ? [machine]
        : [
            { kind: "kill", ...others },
            { ...machine, atUs: atUs + 1 },
          ],
  };
}

function briefly(random: Random): number {
  return random.logarithmic(10_000, 1_500_000);
}

function crash(random: Random, hosts: readonly string[]): Fault & { readonly kind: "kill" | "power-loss" } {
  return { kind: random.pick(["kill", "power-loss"] as const), hosts, forUs: briefly(random) } as never;
}

/** Kills, pauses or isolates the scheduler at one of its steps. */
function hitScheduler(random: Random, steps: readonly string[], afterUs: number): Fault {
  const when = { on: "mark", name: random.pick(steps), afterUs, count: 1 } as const;
  const fault = { hosts: [SCHEDULER], when, forUs: briefly(random) };
  if (random.chance(200_000)) return { kind: "partition", shape: "isolate", ...fault };
  return { kind: random.pick(["kill", "power-loss", "pause"] as const), ...fault };
}

/**
 * Draws faults that end a majority of the members. A survivor may also lag, be damaged or be unreachable during the
 * reseed, and the new cluster's first member may crash too.
 */
function loseQuorum(random: Random, atUs: number): Fault[] {
  const faults: Fault[] = [];
  if (random.chance(600_000)) {
    const leadUs = random.between(100_000, 500_000);
    const forUs = leadUs + random.pick([0, random.below(3_000_000)]);
    faults.push({ kind: "partition", shape: "isolate", hosts: ["newest"], atUs: atUs - leadUs, forUs });
  }
  if (random.chance(100_000))
    faults.push({ kind: "disk-rot", hosts: ["oldest"], sectors: 4, bits: 8, atUs: atUs - 1_000, forUs: 1_000 });
  if (random.chance(300_000)) faults.push({ kind: "wipe", hosts: ["all-but-newest"], atUs, forUs: briefly(random) });
  else faults.push({ ...crash(random, [random.pick(["all-but-newest", "followers", "members"])]), atUs });
  if (random.chance(300_000)) {
    const when = { on: "mark", name: "supervisor.fencing", afterUs: atUs, count: 1 } as const;
    faults.push({ kind: "loss", hosts: [SCHEDULER], perMillion: 300_000, when, forUs: briefly(random) });
  }
  if (random.chance(600_000)) faults.push(hitScheduler(random, RESEED_STEPS, atUs));
  if (random.chance(300_000)) {
    const when = { on: "message", name: random.pick(["launch", "stop", "add"]), afterUs: atUs, count: 1 } as const;
    faults.push({ ...crash(random, ["trigger"]), when });
  }
  return faults;
}

function loseMember(random: Random, atUs: number): Fault[] {
  const hosts = [random.pick(["oldest", "newest"])];
  const loss: Fault = random.chance(500_000)
    ? { kind: "wipe", hosts, atUs, forUs: briefly(random) }
    : { ...crash(random, hosts), atUs };
  return [loss, hitScheduler(random, CHANGES, atUs)];
}

/** Draws a partition in which the members keep running, but the scheduler cannot reach some or all of them. */
function hideMembers(random: Random, atUs: number): Fault[] {
  const hidden = random.pick(["newest", "leader", "all-but-newest", "members"]);
  const forUs = random.between(1_000_000, 3_000_000);
  const links = [`${SCHEDULER}>${hidden}`, `${hidden}>${random.pick([SCHEDULER, MANAGER])}`] as const;
  const faults: Fault[] = [{ kind: "partition", shape: "link", links, atUs, forUs }];
  if (random.chance(500_000)) faults.push({ ...crash(random, ["oldest"]), atUs: atUs + random.below(forUs) });
  return faults;
}

/** Draws a crash that forces a membership change, and another crash that occurs in the middle of a change. */
function interruptChange(random: Random, atUs: number): Fault[] {
  const afterUs = random.chance(400_000) ? SETUP_US : atUs;
  const when = { on: "mark", name: random.pick([...CHANGES, "supervisor.promoting"]), afterUs, count: 1 } as const;
  return [
    { ...crash(random, ["oldest"]), atUs },
    { ...crash(random, [random.pick(["joiner", "leader", "followers"])]), when },
  ];
}

function loseFounder(random: Random): Fault {
  return { ...crash(random, ["trigger"]), when: { on: "message", name: "launch", count: 1 } };
}

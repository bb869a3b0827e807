/**
 * Fault plans for a Raft state machine that is stored in the LSM engine. Its multi-step operations, such as installing
 * a snapshot, last only milliseconds, so faults at random times seldom hit them. In each round of these plans, one node
 * falls behind, and then crashes while it boots and while it catches up.
 */
import { interrupt } from "../../nemesis/draw/chains.ts";
import type { FaultKind } from "../../nemesis/kinds/registry.ts";
import type { When } from "../../nemesis/plan.ts";
import { chaosEndUs, SETUP_US } from "../../run/timeline.ts";
import type { ScenarioContext } from "../../run/scenario.ts";
import type { Control } from "../../sim/control.ts";
import type { Random } from "../../sim/random.ts";

/**
 * Marks at which crashes are triggered. Each is reported at the start or in the middle of a multi-step storage
 * operation.
 */
export const STORAGE_MARKS: readonly string[] = [
  "raft.snapshot-taken",
  "raft.image-streaming",
  "raft.install-begun",
  "raft.import-begun",
  "lsm.table-written",
];

export const RECOVERY_KINDS: readonly FaultKind[] = ["kill", "power-loss", "partition", "disk-rot", "disk-eio"];

const ROUND_US = 1_000_000;
const CRASHES = ["kill", "power-loss"] as const;

export type RecoveryPlan = { readonly format: 1; readonly faults: readonly object[] };

type Targets = {
  /** Further marks, specific to the system under test, at which crashes are triggered. */
  readonly marks: readonly string[];
  /**
   * The path prefix of the LSM engine's files, for disk faults. `others` has the prefixes of the system's other files.
   */
  readonly engine: string;
  readonly others: readonly string[];
};

export function recoveryPlan(
  random: Random,
  { nodes, settings }: ScenarioContext,
  { marks, engine, others }: Targets,
): RecoveryPlan {
  const faults: object[] = [];
  const crash = (host: string, time: { readonly atUs: number } | { readonly when: When }): unknown =>
    faults.push(interrupt(random.pick(CRASHES), host, { ...time, forUs: random.logarithmic(1_000, 40_000) }));
  const after = (name: string, afterUs: number): When => ({
    on: "mark",
    name,
    afterUs,
    count: random.logarithmic(1, 3),
    delayUs: random.logarithmic(200, 20_000),
  });
  const endUs = settings.hasFaults ? chaosEndUs(settings) : 0;
  if (settings.hasFaults && settings["beginsInMemory"] === true) {
    for (const target of nodes.filter(() => random.chance(600_000)))
      crash(target, { when: { ...after("raft.import-begun", 0), target, count: 1 } });
  }
  for (let roundUs = SETUP_US; roundUs + ROUND_US <= endUs; roundUs += ROUND_US) {
    const host = random.pick(nodes);
    const outage = { atUs: roundUs + random.below(300_000), forUs: random.between(200_000, 500_000) };
    const backUs = outage.atUs + outage.forUs;
    faults.push(interrupt(random.pick([...CRASHES, "partition"]), host, outage));
    for (let left = random.below(3); left > 0; left--) {
      const name = random.pick(["sync", "sync-done", "rename-done", "unlink"]);
      crash(host, { when: { on: "disk", name, target: host, afterUs: backUs, count: random.logarithmic(1, 12) } });
    }
    const when = after(random.pick(["raft.image-streaming", "raft.install-begun"]), backUs);
    // Sometimes crash the sender of the snapshot instead. The receiver must then discard its partial snapshot when
    // another arrives.
    if (random.chance(400_000)) crash("leader", { when: { ...after("raft.image-streaming", backUs), delayUs: 0 } });
    else crash("trigger", { when });
    crash("trigger", { when: after(random.pick(random.pick([STORAGE_MARKS, marks, marks])), roundUs) });
    const atUs = roundUs + random.below(ROUND_US);
    if (random.chance(100_000)) crash("all", { atUs });
    else if (random.chance(200_000))
      faults.push({ kind: "disk-eio", hosts: [host], pathPrefix: engine, atUs, forUs: 200_000, perMillion: 100_000 });
  }
  // Corrupt a disk only near the end of the faults, because the monitors stop checking a damaged disk.
  if (endUs >= SETUP_US + ROUND_US && random.chance(500_000)) {
    const host = random.pick(nodes);
    const atUs = endUs - random.between(ROUND_US / 2, ROUND_US);
    const pathPrefix = random.pick(random.pick([[engine], others]));
    faults.push({ kind: "disk-rot", hosts: [host], pathPrefix, atUs, forUs: 1, sectors: 8, bits: 8 });
    crash(host, { atUs: atUs + (pathPrefix === engine ? random.pick([1, 400_000]) : 1) });
  }
  return { format: 1, faults };
}

const PATHS = {
  "a snapshot is stored while it arrives": "raft.image-streaming",
  "a partial snapshot is discarded": "raft.image-discarded",
  "a follower gets entries that were compacted during its transfer": "raft.backlog-sent",
  "a crash interrupts the installation of a snapshot": "raft.install-resumed",
  "a crash interrupts a save": "raft.save-resumed",
  "a snapshot file is imported into the engine": "raft.snapshot-imported",
  "the engine compacts tables": "lsm.compaction-started",
  "a crash interrupts a flush or compaction": "lsm.stray-table-found",
};

/**
 * Returns the value of `Watch.sometimes`: whether the run reached each rare code path. `own` maps the description of
 * each system-specific path to the mark that it reports.
 */
export function pathsReached(
  { world }: Control,
  system: string,
  own: { readonly [path: string]: string },
): { [name: string]: boolean } {
  const count = (mark: string): number => world.properties.marks.get(mark) ?? 0;
  return {
    ...Object.fromEntries(
      Object.entries({ ...PATHS, ...own }).map(([path, mark]) => [`${system}: ${path}`, count(mark) > 0]),
    ),
    [`${system}: a crash interrupts an import`]: count("raft.import-begun") > count("raft.snapshot-imported"),
  };
}

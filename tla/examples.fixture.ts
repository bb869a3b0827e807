/** The models of tlaplus/Examples in the public test data, and how they are compared with TLC's results. */
import { existsSync, readFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { expect } from "vitest";
import { hasPublicData, publicData } from "../tests/public-data.ts";
import type { CheckResult, ModelSource } from "./index.ts";

export type ModelEntry = {
  /** Paths below the folder `specifications` of the data. */
  readonly spec: string;
  readonly cfg: string;
  readonly result: string;
  readonly distinct: number | null;
  readonly total: number | null;
  readonly depth: number | null;
};

const QUICK_STATES_MAX = 2_000;
/** Up to two seconds each, like those with more states: `npm run test:long`. */
const MEDIUM: readonly string[] = [
  "Disruptor/Disruptor_MPMC.cfg",
  "Disruptor/Disruptor_SPMC.cfg",
  "FiniteMonotonic/MCReplicatedLog.cfg",
  "LoopInvariance/MCBinarySearch.cfg",
  "LoopInvariance/MCQuicksort.cfg",
  "MisraReachability/MCReachabilityTestAllGraphs.cfg",
  "MisraReachability/MCReachabilityTestRandomGraphs.cfg",
  "SlidingPuzzles/SlidingPuzzles_anim.cfg",
  "SpecifyingSystems/Liveness/MCLiveWriteThroughCache.cfg",
  "TransitiveClosure/TransitiveClosure.cfg",
  "barriers/Barriers.cfg",
  "bcastByz/bcastByz.cfg",
  "ewd426/TokenRing.cfg",
];
/** Minutes together: `npm run test:tla`. */
const SLOW: readonly string[] = [
  "CheckpointCoordination/MCCheckpointCoordinationFailure.cfg",
  "Disruptor/Disruptor_MPMC_liveliness.cfg",
  "FiniteMonotonic/MCCRDT.cfg",
  "GameOfLife/GameOfLife.cfg",
  "ReadersWriters/MC.cfg",
  "SimplifiedFastPaxos/FastPaxos.cfg",
  "SlidingPuzzles/SlidingPuzzles.cfg",
  "braf/BufferedRandomAccessFile.cfg",
  "byzpaxos/VoteProof.cfg",
  "dag-consensus/TLCSailfish1.cfg",
];

/**
 * Reads our selection of the models. Verdicts and counts are those of the examples' manifests. Depths come from TLC with
 * one worker, because several workers overestimate them. An animated model has the depth of its search without the
 * animation.
 */
function readModels(): ModelEntry[] {
  const [, ...rows] = readFileSync(new URL("../tests/tla-examples.tsv", import.meta.url), "utf8")
    .trim()
    .split(/\r?\n/);
  return rows.map((row) => {
    const [cfg, module, result, ...counts] = row.split("\t");
    const [distinct, total, depth] = counts.map((count) => (count === "-" ? null : Number(count)));
    return { spec: `${dirname(cfg)}/${module}.tla`, cfg, result, distinct, total, depth };
  });
}

/** Empty without the public data. */
export function publishedModels(speed: "quick" | "medium" | "slow" | "all"): readonly ModelEntry[] {
  if (!hasPublicData("tla-examples")) return [];
  const speedOf = ({ cfg, total }: ModelEntry): string =>
    SLOW.includes(cfg) ? "slow" : MEDIUM.includes(cfg) || (total ?? 0) > QUICK_STATES_MAX ? "medium" : "quick";
  return readModels().filter((entry) => speed === "all" || speedOf(entry) === speed);
}

export function publishedSource({ spec, cfg }: Pick<ModelEntry, "spec" | "cfg">): ModelSource {
  const root = publicData("tla-examples", "specifications");
  const load = (name: string): string | undefined => {
    const file = join(root, dirname(spec), `${name}.tla`);
    return existsSync(file) ? readFileSync(file, "utf8") : undefined;
  };
  const config = readFileSync(join(root, cfg), "utf8");
  return { load, spec: basename(spec, ".tla"), config, configName: basename(cfg) };
}

export function agree(result: CheckResult, entry: ModelEntry): void {
  const found = result.violations[0];
  if (entry.result === "success") {
    expect(result.violations.map((violation) => violation.message)).toEqual([]);
    const { distinct, total, depth } = result;
    expect({ distinct, total, depth }).toEqual({ distinct: entry.distinct, total: entry.total, depth: entry.depth });
    return;
  }
  expect(result.verdict).toBe("failed");
  if (entry.result === "liveness failure") {
    expect(found?.kind).toBe("liveness");
    expect(found?.counterexample?.loopsTo).toBeTypeOf("number");
    return;
  }
  expect(found?.kind).toBe("invariant");
  if (entry.depth !== null) expect(found?.counterexample?.states.length).toBe(entry.depth);
}

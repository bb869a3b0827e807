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
type PublishedEntry = ModelEntry & { readonly tlcHere?: { readonly depth: number | null } | null };
type Manifest = { readonly small: readonly PublishedEntry[]; readonly expectedFailures: readonly PublishedEntry[] };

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

/** Three disks take 2^3 - 1 moves, which is a behaviour of 8 states. */
const HANOI_STATES = 8;

/** Empty without the public data. */
export function publishedModels(speed: "quick" | "medium" | "all"): readonly ModelEntry[] {
  if (!hasPublicData("tla-examples", "tla-examples.json")) return [];
  const { small, expectedFailures } = JSON.parse(readFileSync(publicData("tla-examples.json"), "utf8")) as Manifest;
  // Depths were published from runs with several workers, which overestimate them; `tlcHere` is TLC with one worker.
  const entries = [...small, ...expectedFailures].map((entry) => ({
    ...entry,
    spec: entry.spec.replace(/^specifications\//, ""),
    cfg: entry.cfg.replace(/^specifications\//, ""),
    depth: entry.tlcHere?.depth ?? entry.depth,
  }));
  // The data has no depth for the animated models. An animation does not change the search.
  const animatedDepths = new Map([
    ["SlidingPuzzles/SlidingPuzzles_anim.cfg", entries.find(({ cfg }) => cfg.endsWith("/SlidingPuzzles.cfg"))!.depth],
    ["tower_of_hanoi/Hanoi_anim.cfg", HANOI_STATES],
  ]);
  const all = entries.map((entry) => ({ ...entry, depth: entry.depth ?? animatedDepths.get(entry.cfg) ?? null }));
  if (speed === "all") return all;
  const isMedium = ({ cfg, total }: ModelEntry): boolean => MEDIUM.includes(cfg) || (total ?? 0) > QUICK_STATES_MAX;
  return all.filter((entry) => !SLOW.includes(entry.cfg) && isMedium(entry) === (speed === "medium"));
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

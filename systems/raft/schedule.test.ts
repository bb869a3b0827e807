import { expect, test } from "vitest";
import { RaftMonitor } from "../../checkers/raft/monitor.ts";
import type { RaftStateRecord } from "../../checkers/raft/record.ts";
import { runSchedule } from "./schedule.fixture.ts";
import { sweep } from "../../tests/sweep.ts";

type Totals = { readonly marks: Map<string, number>; committed: number; reads: number };

/** Runs these seeds; each has to keep every property, and its reads fresh. */
function runSeeds(seeds: number, hasChanges: boolean): Totals {
  const totals: Totals = { marks: new Map(), committed: 0, reads: 0 };
  for (let seed = 1; seed <= seeds; seed += 1) {
    let monitor = new RaftMonitor({ voters: 0 });
    const watch = (size: number) => {
      monitor = new RaftMonitor({ voters: size });
      // The observation is handed over as the monitor's own record: their types have to agree.
      return (record: RaftStateRecord): void => monitor.observe(record);
    };
    const cluster = runSchedule({ seed, steps: 500, hasChanges, watch });
    expect({ seed, violations: monitor.violations }).toEqual({ seed, violations: [] });
    expect({ seed, staleReads: cluster.staleReads }).toEqual({ seed, staleReads: [] });
    totals.committed += Math.max(...cluster.nodes.map(({ core }) => core?.commit ?? 0));
    totals.reads += cluster.readsConfirmed;
    for (const [mark, count] of cluster.marks) totals.marks.set(mark, (totals.marks.get(mark) ?? 0) + count);
  }
  return totals;
}

/** Coverage of meaning: each rare branch of the core was taken. */
function expectMarks({ marks }: Totals, names: readonly string[]): void {
  for (const mark of names) expect({ mark, count: marks.get(mark) ?? 0 }).not.toEqual({ mark, count: 0 });
}

const SEEDS = sweep(400, 3_000);

test("random schedules keep every property of the paper's figure 3, and reads fresh", () => {
  const totals = runSeeds(SEEDS, false);
  expect(totals.committed).toBeGreaterThan(SEEDS * 5);
  expect(totals.reads).toBeGreaterThan(SEEDS);
  expectMarks(totals, [
    "raft.snapshot-sent",
    "raft.snapshot-installed",
    "raft.conflict-truncated",
    "raft.check-quorum-step-down",
    "raft.read-deferred",
    "raft.lease-read",
    "raft.transfer",
    "raft.timeout-now",
    "raft.transfer-aborted",
    "raft.back-track",
    "raft.vote-ignored-in-lease",
  ]);
});

test("random schedules keep them while members come and go", () => {
  const totals = runSeeds(SEEDS, true);
  expect(totals.committed).toBeGreaterThan(SEEDS * 4);
  expect(totals.reads).toBeGreaterThan(SEEDS);
  const rare = ["raft.joint-left", "raft.leader-removed", "raft.snapshot-installed", "raft.conflict-truncated"];
  expectMarks(totals, [...rare, "raft.lease-read"]);
});

import { expect, test } from "vitest";
import type { Plan } from "../../nemesis/index.ts";
import { execute } from "../../run/execute.ts";
import type { RunInput } from "../../run/result.ts";
import { lessonStaleRead } from "../../scenarios/lessons/stale-read.ts";
import type { PoolResult } from "../../campaign/workers/pool.ts";
import type { FailureDetails } from "../../campaign/workers/protocol.ts";
import { failingOf } from "../../campaign/shrink/failing.ts";
import type { BatchRunner } from "../../campaign/shrink/batch-runner.ts";
import { STALE_READ } from "./stale-read.fixture.ts";
import { explain, type Subject } from "./explain.ts";

async function detailsOf(input: RunInput): Promise<FailureDetails> {
  const { result, history, verdicts, faultWindows } = await execute(lessonStaleRead, input);
  return { result, history, verdicts, faultWindows, trace: [] };
}

/** Runs in this process; stops after `runsMax`. */
function batchRunner(runsMax: number = Number.POSITIVE_INFINITY): BatchRunner {
  let runs = 0;
  const one = async (input: RunInput): Promise<PoolResult | undefined> => {
    if (++runs > runsMax) return undefined;
    const details = await detailsOf(input);
    return { type: "done", id: 0, summary: details.result, wallMs: 0, cpuMs: 0, details };
  };
  return {
    workers: 1,
    run: async (_as, inputs) => {
      const results: (PoolResult | undefined)[] = [];
      for (const input of inputs) results.push(await one(input));
      return results;
    },
  };
}

function subjectOf(details: FailureDetails, trace: Subject["trace"]): Subject {
  const as = { scenario: { name: "lesson-stale-read", file: null } };
  return { scenario: lessonStaleRead, as, failing: failingOf(details)!, trace };
}

test("finds the fault that a failure needs, and the event that decided it", async () => {
  const details = await detailsOf(STALE_READ);
  const { trace } = await execute(lessonStaleRead, STALE_READ, { isTracing: true });
  const explanation = await explain(batchRunner(), subjectOf(details, trace));
  expect(explanation!.faults.map(({ kind, isNeeded }) => [kind, isNeeded])).toEqual([
    ["partition", true],
    ["partition", false],
  ]);
  expect(explanation!.faults[0]!.without.failed).toBe(0);
  const { before, after, event } = explanation!.decision!;
  const { curve, whole, wrong } = explanation!;
  // The answer that lacks the write.
  const entry = details.history.find(({ index }) => index === wrong!.entry);
  expect(entry).toMatchObject({ type: "ok", f: "read", value: null });
  expect(curve[0]).toEqual({ event: 0, timeUs: 0, failed: whole.failed, futures: whole.of });
  expect(curve.at(-1)).toEqual({
    event: details.result.events,
    timeUs: trace.at(-1)!.timeUs,
    failed: whole.of,
    futures: whole.of,
  });
  expect(curve.map((point) => point.event)).toEqual(curve.map((point) => point.event).sort((x, y) => x - y));
  // Both sides of the decisive event were looked at.
  const points = curve.map((point) => point.event);
  expect(points).toContain(event - 1);
  expect(points).toContain(event);
  expect(before.failed * 2).toBeLessThan(after.failed);
  // The read that happened to ask the replica without the write.
  const decisive = trace.filter((record) => record.event === event).map(({ action, data }) => [action, data?.["to"]]);
  expect(decisive).toContainEqual(["net.send", "n3"]);
});

test("a failure that few futures share does not blame a fault for chance", async () => {
  const failed = await detailsOf(STALE_READ);
  const held: FailureDetails = { ...failed, result: { ...failed.result, verdict: "held", properties: [] } };
  const decisive = 10;
  /**
   * It needs the first fault and what happened at the decisive event; besides, one future fails by chance as long as
   * nothing is taken away.
   */
  const isFailing = ({ plan, reseeds }: RunInput): boolean => {
    const { atEvent, seed } = reseeds!.at(-1)!;
    const { faults } = plan as Plan;
    return (
      faults.some(({ atUs, isDummy }) => atUs === 1_035_254 && isDummy !== true) &&
      (atEvent > decisive || (faults.length === 2 && seed === "future/3"))
    );
  };
  const run: BatchRunner["run"] = async (_as, inputs) =>
    inputs.map((input) => {
      const details = isFailing(input) ? failed : held;
      return { type: "done", id: 0, summary: details.result, wallMs: 0, cpuMs: 0, details };
    });
  const explanation = await explain({ workers: 1, run }, subjectOf(failed, []));
  expect(explanation!.whole.failed).toBe(1);
  expect(explanation!.decision!.event).toBe(decisive);
  expect(explanation!.faults.map(({ isNeeded }) => isNeeded)).toEqual([true, false]);
});

test("says nothing when it was stopped before the end", async () => {
  const details = await detailsOf(STALE_READ);
  expect(await explain(batchRunner(20), subjectOf(details, []))).toBeNull();
});

test("a small budget allows fewer reruns, leaves the rest unmeasured, and says so", async () => {
  const details = await detailsOf(STALE_READ);
  const spent: number[] = [];
  const explanation = await explain(batchRunner(), subjectOf(details, []), {
    costMax: 5_000,
    onRerun: (_reruns, share) => spent.push(share),
  });
  expect(explanation).toMatchObject({ whole: { of: 5 }, decision: null, effort: { reruns: 10, isCutShort: true } });
  expect(explanation!.faults.filter(({ without }) => without.of === 0)).toMatchObject([{}, {}]);
  expect(explanation!.faults.some(({ isNeeded }) => isNeeded)).toBe(false);
  expect(spent).toEqual(spent.toSorted());
  expect(spent.at(-1)).toBeLessThan(1);
});

test("a failure at every boot does not depend on timing", async () => {
  const node = () => (host) => host.always(false, "boots");
  const details = await execute({ ...lessonStaleRead, node }, STALE_READ);
  const run = async (_as, inputs) => inputs.map(() => ({ type: "done", summary: details.result }));
  expect((await explain({ run }, subjectOf(details, [])))!.whole).toEqual({ failed: 20, of: 20 });
});

/**
 * Shrinking passes that cut time from a run: its end, its beginning, or everything but the moments before its failure.
 */
import { isAfterReads } from "../../nemesis/execute/endings.ts";
import { remainingOperations } from "../../run/clients/catch-up.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { WholeInput } from "../../run/resolve.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import { type Pass, trying } from "./attempts.ts";
import { calledIn, type Failing, failedUs, withFaults, withSettings, workloadOf } from "./failing.ts";
import { anchored, planSince, roundedDown } from "./plans.ts";

/** Cutting less idle time than this is not worth a shrinking attempt. */
const IDLE_US_MIN = 300_000;

/**
 * A pass that removes the faults not injected before the violation. They cannot be its cause, and slow down every
 * attempt.
 */
export const lateFaults: Pass = trying("faults", ({ input, details }) => {
  const wrongUs = violationUs(details);
  if (wrongUs === null) return [];
  const kept = input.plan.faults.filter(({ struck }) => struck !== undefined && struck.timeUs <= wrongUs);
  return kept.length === input.plan.faults.length ? [] : [withFaults(input, kept)];
});

/**
 * How long after the failure operations are kept. They can decide its kind: without them, a stale read may look like a
 * lost write.
 */
const AFTERMATHS_US: readonly number[] = [0, 600_000, 2_000_000];

/**
 * A pass that removes everything after the failure in one attempt. The remaining operations are unchanged, and each
 * fault keeps its index in the plan, so the schedule up to the failure stays exactly the same.
 */
export const untilFailure: Pass = trying("time", (failing) =>
  AFTERMATHS_US.flatMap((afterUs) => {
    const { input, details } = failing;
    const untilUs = Math.min(failedUs(failing) + afterUs, chaosEndUs(input.settings));
    const chaosUs = Math.max(1000, Number(input.settings["chaosUs"]) - chaosEndUs(input.settings) + untilUs);
    const history = details.history.filter(({ timeUs }) => timeUs <= untilUs);
    const late = new Set(remainingOperations(input.workload, history, Number(input.settings["clients"])));
    const workload = input.workload.filter((each) => !late.has(each));
    const last = input.plan.faults.findLastIndex(({ struck }) => struck !== undefined && struck.timeUs <= untilUs);
    const faults = input.plan.faults.filter((fault, i) => i <= last || (isAfterReads(fault) && fault.struck));
    const cut = withFaults(withSettings(input, { chaosUs }), faults);
    return workload.length < input.workload.length ? [{ ...cut, workload }] : [];
  }),
);

/**
 * A pass that shortens the chaos phase: to end at the failure, right after the last operation, or at half its length.
 */
export const chaos: Pass = trying("chaos", (failing) => {
  const { input, details } = failing;
  const chaosUs = Number(input.settings["chaosUs"]);
  const startUs = chaosEndUs(input.settings) - chaosUs;
  const lastUs = Math.max(
    0,
    ...details.history.filter(({ timeUs }) => timeUs <= startUs + chaosUs).map(({ timeUs }) => timeUs),
  );
  const wrongUs = failedUs(failing);
  const early = wrongUs + IDLE_US_MIN < lastUs ? [wrongUs - startUs] : [];
  if (details.result.virtualUs <= startUs) early.push(1);
  const shorter = [...early, lastUs - startUs, roundedDown(chaosUs / 2)].map((us) => Math.ceil(us / 1000) * 1000);
  return shorter.filter((us) => us > 0 && us < chaosUs).map((us) => withSettings(input, { chaosUs: us }));
});

/**
 * A pass that repeatedly drops the first half of the time before the failure, as if the run had begun later. The early
 * part of a long run is usually irrelevant, although removing any single piece of it would shift the rest.
 */
export const lastHalf: Pass = trying("time", (failing) => {
  const { input, details } = failing;
  const called = calledIn(failing);
  const chaosUs = Number(input.settings["chaosUs"]);
  const startUs = chaosEndUs(input.settings) - chaosUs;
  const lengthUs = Math.min(chaosUs, details.result.virtualUs - startUs);
  const leftUs = Math.ceil(lengthUs / 2000) * 1000;
  if (leftUs >= lengthUs || input.plan.faults.length + called.length <= HALVED_MIN) return [];
  return [withoutBeginning(failing, lengthUs - leftUs, leftUs)];
});

/**
 * A pass that removes the idle time before the first operation or fault, which every later attempt would have to
 * simulate.
 */
export const withoutIdleStart: Pass = trying("time", (failing) => {
  const { settings, plan } = failing.input;
  const chaosUs = Number(settings["chaosUs"]);
  const struckUs = plan.faults.map(({ struck, atUs }) => struck?.timeUs ?? atUs ?? 0);
  const firstUs = Math.min(calledIn(failing)[0]?.calledUs ?? Number.POSITIVE_INFINITY, ...struckUs);
  const goneUs = firstUs - (chaosEndUs(settings) - chaosUs);
  return goneUs < IDLE_US_MIN || goneUs >= chaosUs ? [] : [withoutBeginning(failing, goneUs, chaosUs - goneUs)];
});

/** Returns the input as if the chaos phase had begun `goneUs` later, and lasted for `chaosUs` from there. */
function withoutBeginning(
  failing: Failing,
  goneUs: number,
  chaosUs: number,
  isKept = (_: PlannedOperation) => true,
): WholeInput {
  const { input } = failing;
  const called = calledIn(failing);
  const startUs = chaosEndUs(input.settings) - Number(input.settings["chaosUs"]);
  const kept = called.filter(({ calledUs }) => calledUs >= startUs + goneUs && calledUs <= startUs + goneUs + chaosUs);
  const workload = workloadOf(
    called,
    kept.filter(({ planned }) => isKept(planned)),
    undefined,
    goneUs,
  );
  return { ...withSettings(input, { chaosUs }), plan: planSince(input.plan, startUs + goneUs, startUs), workload };
}

/**
 * A run with at most this many faults and operations is not halved in time. Its parts are removed one by one instead.
 */
const HALVED_MIN = 8;

/** The lengths of the time windows before the failure that are tried as runs of their own. */
const WINDOWS_US: readonly number[] = [700_000, 1_600_000];

/**
 * A pass that turns on `isSliced`, under which removals do not shift later random draws. A rare failure must then be
 * found again, so the pass tries the cheapest likely runs: only the operations shortly before the failure, first
 * without faults and then with the faults of that time.
 */
export const aroundFailure: Pass = trying("time", (failing) => {
  const { settings } = failing.input;
  if (settings["isSliced"] === true) return [];
  const chaosUs = Number(settings["chaosUs"]);
  const untilUs = Math.min(chaosUs, failedUs(failing) - (chaosEndUs(settings) - chaosUs));
  return WINDOWS_US.flatMap((windowUs) => {
    const window = withoutBeginning(failing, Math.max(0, untilUs - windowUs), Math.min(chaosUs, windowUs));
    const sliced = withSettings({ ...window, reseeds: [] }, { isSliced: true });
    return [withFaults(sliced, []), sliced];
  });
});

/**
 * A pass that tries only the last moments before the failure as a run of its own, since a storm repeats itself and its
 * failure usually needs only the last round. It keeps only the keys of the proof, and uses settings under which later
 * removals do not shift random draws.
 */
export const lastMoments: Pass = trying("time", (failing) => {
  const { input, details } = failing;
  const chaosUs = Number(input.settings["chaosUs"]);
  const startUs = chaosEndUs(input.settings) - chaosUs;
  const untilUs = Math.min(chaosUs, failedUs(failing) - startUs);
  const proof = details.verdicts.flatMap(({ verdict }) => (verdict.kind === "invalid" ? verdict.evidence.proof : []));
  const isNamed = ({ key }: PlannedOperation): boolean => proof.length === 0 || proof.some((op) => op.key === key);
  const plain = withSettings({ ...input, reseeds: [] }, { isSliced: true, isSteady: true, isFifo: true });
  const pinned = { details, input: withFaults(plain, anchored(input.plan.faults)) };
  const firstUs = proof.reduce((us, { callUs }) => Math.min(us, callUs - startUs), untilUs);
  const goneUs = firstUs - WINDOWS_US[0]!;
  if (3 * goneUs < chaosUs) return [];
  const plan = planSince(pinned.input.plan, startUs + goneUs, startUs, true);
  return [{ ...withoutBeginning(pinned, goneUs, chaosUs - goneUs, isNamed), plan }];
});

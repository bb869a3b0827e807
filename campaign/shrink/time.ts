/** Passes that take time out of a run: at its end, at its beginning, or all but the moments before its failure. */
import { remainingOperations } from "../../run/clients/catch-up.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import type { WholeInput } from "../../run/resolve.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { violationUs } from "../../run/verdict/violation-time.ts";
import { type Pass, trying } from "./attempts.ts";
import { calledIn, type Failing, failedUs, withFaults, withSettings, workloadOf } from "./failing.ts";
import { anchored, planSince, roundedDown } from "./plans.ts";

/** Less time is not worth an attempt. */
const IDLE_US_MIN = 300_000;

/** Faults that were not injected before the violation cannot be its cause, and they make every attempt slower. */
export const lateFaults: Pass = trying("faults", ({ input, details }) => {
  const wrongUs = violationUs(details);
  if (wrongUs === null) return [];
  const kept = input.plan.faults.filter(({ struck }) => struck !== undefined && struck.timeUs <= wrongUs);
  return kept.length === input.plan.faults.length ? [] : [withFaults(input, kept)];
});

/** Later operations can decide the kind: without them, a stale read may count as a lost write. */
const AFTERMATHS_US: readonly number[] = [0, 600_000, 2_000_000];

/**
 * Everything after the failure goes in one attempt. What stays is not rewritten, and no fault loses its place in the
 * plan, so the schedule up to the failure is the same, however fragile it is.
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
    const cut = withFaults(withSettings(input, { chaosUs }), input.plan.faults.slice(0, last + 1));
    return workload.length < input.workload.length ? [{ ...cut, workload }] : [];
  }),
);

/** The chaos ends at the failure, right after the last operation, or earlier. */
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
 * Only the last half of what led to the failure, as if the run had begun there, and again the half of that: most of a
 * long run is over and forgotten by then, though no single piece of it can go without moving the rest.
 */
export const lately: Pass = trying("time", (failing) => {
  const { input, details } = failing;
  const called = calledIn(failing);
  const chaosUs = Number(input.settings["chaosUs"]);
  const startUs = chaosEndUs(input.settings) - chaosUs;
  const lengthUs = Math.min(chaosUs, details.result.virtualUs - startUs);
  const leftUs = Math.ceil(lengthUs / 2000) * 1000;
  if (leftUs >= lengthUs || input.plan.faults.length + called.length <= HALVED_MIN) return [];
  return [withoutBeginning(failing, lengthUs - leftUs, leftUs)];
});

/** Without the time in which nothing is asked and nothing strikes yet: every later attempt would pay for it. */
export const sooner: Pass = trying("time", (failing) => {
  const { settings, plan } = failing.input;
  const chaosUs = Number(settings["chaosUs"]);
  const struckUs = plan.faults.map(({ struck, atUs }) => struck?.timeUs ?? atUs ?? 0);
  const firstUs = Math.min(calledIn(failing)[0]?.calledUs ?? Number.POSITIVE_INFINITY, ...struckUs);
  const goneUs = firstUs - (chaosEndUs(settings) - chaosUs);
  return goneUs < IDLE_US_MIN || goneUs >= chaosUs ? [] : [withoutBeginning(failing, goneUs, chaosUs - goneUs)];
});

/** As if the chaos phase had begun `goneUs` later, and lasted for `chaosUs` from there. */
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

/** Fewer faults and operations than this are taken one by one. */
const HALVED_MIN = 8;

/** Of what came before the failure. */
const WINDOWS_US: readonly number[] = [700_000, 1_600_000];

/**
 * A rare failure has to be found again under draws that removals do not move. It is looked for where it is likeliest
 * and runs are cheapest: in what was asked shortly before it, without faults and then with those of that time.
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
 * A storm repeats itself, and its failure mostly needs only the last round. That is tried as a run of its own, which
 * costs a fraction, with only the keys of the proof, and under draws that later removals do not move.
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

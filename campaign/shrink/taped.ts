/**
 * Shrinking passes that use a tape, a recording of a run's random draws (sim/tape.ts). Every operation and fault gets
 * its recorded time, and every draw comes from the last failing run, so a removal changes little else. At the end, the
 * tape is dropped or thinned.
 */
import { isAfterReads } from "../../nemesis/execute/endings.ts";
import type { Fault } from "../../nemesis/index.ts";
import type { WholeInput } from "../../run/resolve.ts";
import type { PlannedOperation } from "../../run/scenario.ts";
import { chaosEndUs } from "../../run/timeline.ts";
import { DRAWS_AT, RANDOM, storedTape, type TapeData, type TapeEntry } from "../../sim/tape.ts";
import { type Attempt, inTurn, type Pass, removing, replacing, withRetries, trying } from "./attempts.ts";
import { calledIn, type Failing, failedUs, withFaults, withSettings } from "./failing.ts";
import { anchored, anchoredFaults } from "./plans.ts";

const PART = "tape";
/** How long after the failure a shortened run continues. A check may need later responses than those in its proof. */
const AFTERMATHS_US = [100_000, 1_000_000];
/**
 * Idle time is preferably cut in whole multiples of these periods, which preserves the phase of most periodic timers.
 */
const PERIODS_US = [1_000_000, 100_000];
const IDLE_US_MIN = 200_000;
const THINNING_PIECES_MAX = 8;

/**
 * Returns a pass that records a tape, and fixes the times of all operations and faults. It continues with `onTape` if
 * the run still fails, and else with `otherwise`.
 */
export function pinning(onTape: Pass, otherwise: Pass): Pass {
  return (failing, then) => {
    const { input } = failing;
    const tape: TapeData = { format: 1, generation: 0, ...input.tape, recording: "exact" };
    const pin = ([first, ...rest]: readonly WholeInput[]): Attempt | null =>
      first === undefined
        ? otherwise(failing, then)
        : { part: PART, input: first, isProvisional: true, next: (found) => (found ? onTape(found, then) : pin(rest)) };
    const next = (found: Failing | null): Attempt | null => pin(found === null ? [] : pinnedForms(found));
    return { part: PART, input: { ...input, tape }, isDetour: true, isProvisional: true, next };
  };
}

/**
 * Returns variants of the input in which operations and faults have fixed times. The shortest come first, and for each
 * length, timed faults are tried before triggered faults.
 */
function pinnedForms(failing: Failing): WholeInput[] {
  const { input } = failing;
  const endUs = chaosEndUs(input.settings);
  const wrongUs = failedUs(failing);
  const calls = calledIn(failing).map(({ planned, calledUs }) => ({ ...planned, afterUs: 0, atUs: calledUs }));
  const injected = input.plan.faults.filter(({ struck }) => struck !== undefined);
  const triggered = injected.map((fault) => (fault.when?.delayUs === undefined ? anchored([fault])[0]! : timed(fault)));
  const untilsUs = [...AFTERMATHS_US.map((us) => wrongUs + us).filter((us) => us < endUs), endUs];
  return untilsUs.flatMap((untilUs) =>
    [injected.map(timed), triggered].map((faults) => ({
      ...withFaults(
        endingAt(input, untilUs),
        faults.filter((fault) => isAfterReads(fault) || startOf(fault) <= untilUs),
      ),
      workload: joined(calls.filter(({ atUs }) => atUs <= untilUs)),
    })),
  );
}

/**
 * Converts a triggered fault to a timed fault. A trigger fires in the middle of an event, so the time is set just
 * before or just after that event.
 */
function timed(fault: Fault): Fault {
  const [plain] = anchoredFaults(fault);
  if (plain === undefined) return fault;
  const { on, name, delayUs } = fault.when!;
  const isBefore = (on === "disk" || on === "message") && !name.endsWith("-done");
  const atUs = startOf(plain) + (delayUs !== undefined ? 0 : isBefore ? -1 : 1);
  return { ...plain, atUs, struck: { ...plain.struck!, timeUs: atUs } };
}

export function startOf({ struck, atUs, when }: Fault): number {
  return struck?.timeUs ?? atUs ?? when?.afterUs ?? 0;
}

/** Clears `isConcurrent` on each operation whose client's previous operation does not have the same time. */
export function joined(operations: readonly PlannedOperation[]): PlannedOperation[] {
  const latestUs = new Map<number, number | undefined>();
  return operations.map(({ isConcurrent, ...own }) => {
    const isJoined = isConcurrent === true && latestUs.get(own.process) === own.atUs;
    latestUs.set(own.process, own.atUs);
    return isJoined ? { ...own, isConcurrent } : own;
  });
}

function endingAt(input: WholeInput, endUs: number): WholeInput {
  const chaosUs = Number(input.settings["chaosUs"]) + endUs - chaosEndUs(input.settings);
  return withSettings(input, { chaosUs: Math.max(1_000, chaosUs) });
}

/**
 * Returns the sorted times at which something happens: the start of the chaos phase, its operations, the starts and
 * ends of its faults, and the phase's end or the failure.
 */
function momentsOf(failing: Failing): number[] {
  const { settings, workload, plan } = failing.input;
  const startUs = chaosEndUs(settings) - Number(settings["chaosUs"]);
  const endUs = Math.min(chaosEndUs(settings), failedUs(failing));
  const ofFaults = plan.faults.flatMap((fault) => [startOf(fault), startOf(fault) + fault.forUs]);
  const between = [...workload.map(({ atUs = 0 }) => atUs), ...ofFaults].filter((us) => us > startUs && us < endUs);
  return [...new Set([startUs, ...between, Math.max(startUs, endUs)])].sort((x, y) => x - y);
}

/**
 * Returns a pass that cuts idle time after, between and before the operations and faults. With `isCoarse`, it cuts only
 * long gaps.
 */
export function idleTimes(isCoarse: boolean): Pass {
  const leastUs = ({ settings }: WholeInput): number =>
    Math.max(IDLE_US_MIN, isCoarse ? Number(settings["chaosUs"]) / 5 : 0);
  const ending = trying("time", (failing) => {
    const { input } = failing;
    const endUs = chaosEndUs(input.settings);
    const faults = input.plan.faults.filter((fault) => !isAfterReads(fault));
    const startsUs = [...input.workload.map(({ atUs = 0 }) => atUs), ...faults.map(startOf)];
    const lastUs = failedUs(failing) < endUs ? failedUs(failing) : startsUs.reduce((x, y) => Math.max(x, y), 0);
    return AFTERMATHS_US.map((us) => endingAt(input, lastUs + us)).filter(
      ({ settings }) => endUs - chaosEndUs(settings) >= leastUs(input),
    );
  });
  const gaps = replacing(
    "time",
    (failing) => momentsOf(failing).length - 1,
    (failing, place) => {
      const [toUs = 0, fromUs = 0, earlierUs] = momentsOf(failing).reverse().slice(place);
      const gapUs = toUs - fromUs - 1;
      const halfUs = Math.floor(gapUs / 200_000) * 100_000;
      const cutsUs = isCoarse ? [halfUs] : [...PERIODS_US.map((us) => gapUs - (gapUs % us)), halfUs];
      return [...new Set(cutsUs)]
        .filter((us) => us >= leastUs(failing.input))
        .sort((x, y) => y - x)
        .map((us) => withoutTime(failing.input, fromUs + (earlierUs === undefined ? 0 : (gapUs - us) >> 1), us));
    },
  );
  return inTurn([ending, gaps]);
}

function withoutTime(input: WholeInput, fromUs: number, cutUs: number): WholeInput {
  const moved = (us: number): number => (us <= fromUs ? us : Math.max(fromUs, us - cutUs));
  const faults = input.plan.faults.map((fault): Fault => {
    const { atUs, when, struck, forUs } = fault;
    const startUs = startOf(fault);
    return {
      ...fault,
      forUs: Math.max(Math.min(1, forUs), moved(startUs + forUs) - moved(startUs)),
      ...(atUs !== undefined && { atUs: moved(atUs) }),
      ...(when?.afterUs !== undefined && { when: { ...when, afterUs: moved(when.afterUs) } }),
      ...(struck && { struck: { ...struck, timeUs: moved(startUs) } }),
    };
  });
  const workload = input.workload.map((each) => ({ ...each, atUs: moved(each.atUs ?? 0) }));
  const cut = { ...withFaults(endingAt(input, chaosEndUs(input.settings) - cutUs), faults), workload };
  return withEntries(cut, (kind, all) => [
    kind,
    all.filter(([us]) => us < fromUs || us >= fromUs + cutUs).map(([us, ...rest]): TapeEntry => [moved(us), ...rest]),
  ]);
}

/**
 * Rewrites the entries of an input's tape. For each kind of entry, `change` returns its new name and entries, or null
 * to drop it.
 */
export function withEntries(
  input: WholeInput,
  change: (kind: string, entries: readonly TapeEntry[]) => readonly [string, readonly TapeEntry[]] | null,
): WholeInput {
  if (input.tape === undefined) return input;
  const kinds = Object.entries(input.tape.entries ?? {}).map(([kind, entries]) => change(kind, entries));
  return { ...input, tape: { ...input.tape, entries: Object.fromEntries(kinds.filter((each) => each !== null)) } };
}

const noTape = trying(PART, ({ input: { tape, ...input } }) =>
  tape === undefined ? [] : [input, withSettings(input, { isSteady: true, isFifo: true })],
);

/** Returns the tape's entries that have latencies or other outcomes of the network and disks, sorted by time. */
function drawnIn({ input }: Failing): TapeEntry[] {
  return Object.entries(input.tape?.entries ?? {})
    .flatMap(([kind, entries]) => (kind.startsWith(RANDOM) ? [] : entries))
    .filter(({ length }) => length > DRAWS_AT)
    .sort(([x], [y]) => x - y);
}

const plainerDraws = removing(
  PART,
  (failing) => drawnIn(failing).length,
  (failing, from, to) => {
    const gone = new Set(drawnIn(failing).slice(from, to));
    return withEntries(failing.input, (kind, all) => [kind, all.map((it) => (gone.has(it) ? [it[0], 0, it[2]] : it))]);
  },
  THINNING_PIECES_MAX,
);

const noRandomNumbers = trying(PART, ({ input }) =>
  Object.keys(input.tape?.entries ?? {}).some((kind) => kind.startsWith(RANDOM))
    ? [withEntries({ ...input, tape: storedTape(input.tape!) }, (...own) => (own[0].startsWith(RANDOM) ? null : own))]
    : [],
);

/** A pass that removes the tape, or else as many of its entries as possible. */
export const lessTape: Pass = inTurn([withRetries(noTape, () => 3), plainerDraws, noRandomNumbers]);

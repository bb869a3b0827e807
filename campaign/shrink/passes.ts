/**
 * The shrinker's passes and their order. Passes that remove the most, or that make later removals easier, come first.
 *
 * 1. Everything after the failure, all but the moments before it, and whole rounds and layers of a storm.
 * 2. Timing noise, where the failure allows. Otherwise removing an operation would change every later latency.
 * 3. Faults, duration, operations, clients and nodes, in ever smaller groups. Remaining operations keep their times.
 * 4. The system's size limits, such as a log's length, so that fewer operations reach them.
 * 5. Single faults and operations, also under other schedules, because a removal can hide a failure by shifting it.
 * 6. Pairs of operations.
 * 7. If the run is still large: operations, faults and time on a tape (taped.ts), and then hosts and settings again.
 * 8. The closing calls, if the violation lies among them (closing.ts).
 * 9. The durations and rates of the remaining faults, the tape, and single messages.
 * 10. Faults that only shift the timing (needless-faults.ts).
 *
 * Each round removes faults before operations, because a needless fault misleads a reader more.
 */
import type { Fault } from "../../nemesis/index.ts";
import type { WholeInput } from "../../run/resolve.ts";
import type { Scenario } from "../../run/scenario.ts";
import type { SettingValue } from "../../run/settings.ts";
import {
  inTurn,
  marked,
  type Pass,
  removing,
  replacing,
  trying,
  withRetries,
  untilNothingChanges,
} from "./attempts.ts";
import { adoptingClosingCalls, closingCallsInProof } from "./closing.ts";
import { singleFault } from "./single-fault.ts";
import { ownEpisodes } from "./episodes.ts";
import { byEvidence, noFaults, ownKey } from "./evidence.ts";
import { calledIn, type Failing, isReadable, withFaults, withSettings, workloadOf } from "./failing.ts";
import { clients, fewerNodes, mergedClients } from "./hosts.ts";
import { type LeastSettings, leastSettings } from "./least.ts";
import { singleMessages } from "./messages.ts";
import { needlessFaults } from "./needless-faults.ts";
import { anchoredFaults, milderFaults } from "./plans.ts";
import { stage } from "./stages.ts";
import { smallerStorm } from "./storms.ts";
import { idleTimes, lessTape, pinning } from "./taped.ts";
import { aroundFailure, chaos, lastMoments, lateFaults, lastHalf, withoutIdleStart, untilFailure } from "./time.ts";
import { singleParts, unlikelyParts } from "./unlikely.ts";

function fewerFaults(piecesMax?: number): Pass {
  return removing(
    "faults",
    ({ input }) => input.plan.faults.length,
    ({ input }, from, to) => withFaults(input, input.plan.faults.toSpliced(from, to - from)),
    piecesMax,
  );
}

const faults = fewerFaults();

/**
 * A pass that removes, in one attempt, all operations that were never invoked, since they have no effect on the run.
 */
const uncalled = trying("operations", (failing) => {
  const called = calledIn(failing);
  if (called.length === failing.input.workload.length) return [];
  return [{ ...failing.input, workload: workloadOf(called, called) }];
});

/**
 * Returns a shrinking pass that removes the operations which were not invoked before the chaos phase ended. The failure
 * may need some of them, because they were invoked later. The pass then extends the chaos phase to include those later
 * calls.
 */
function withoutUncalled(scenario: Scenario): Pass {
  const hasUncalled = (failing: Failing): boolean => calledIn(failing).length < failing.input.workload.length;
  return inTurn([uncalled, adoptingClosingCalls(scenario, hasUncalled, byEvidence)]);
}

/** Returns a pass that removes ranges of operations. It stops splitting once there are more than `piecesMax` ranges. */
function fewerOperations(piecesMax?: number): Pass {
  return removing(
    "operations",
    (failing) => calledIn(failing).length,
    (failing, from, to) => {
      const called = calledIn(failing);
      return { ...failing.input, workload: workloadOf(called, called.toSpliced(from, to - from)) };
    },
    piecesMax,
  );
}

/**
 * Returns a pass that removes all operations with the same key, or the same function. They are scattered over the
 * workload, so removing contiguous ranges would miss them.
 */
function fewerSorts(field: "key" | "f"): Pass {
  const sortsOf = (failing: Failing) => [...new Set(calledIn(failing).map(({ planned }) => planned[field]))];
  return removing(
    "operations",
    (failing) => sortsOf(failing).length,
    (failing, from, to) => {
      const gone = sortsOf(failing).slice(from, to);
      const called = calledIn(failing);
      const kept = called.filter(({ planned }) => !gone.includes(planned[field]));
      return kept.length === 0 ? null : { ...failing.input, workload: workloadOf(called, kept) };
    },
    COARSE_PIECES_MAX,
  );
}

/** Settings that make a run easier to follow, and under which a removal disturbs the rest of the run less. */
const PLAIN_SETTINGS: { readonly [name: string]: SettingValue } = {
  isFifo: true,
  isSteady: true,
  isBuggified: false,
  healing: "all",
};

const allPlain = trying("settings", ({ input }) =>
  input.settings["isSteady"] === true ? [] : [withSettings(input, PLAIN_SETTINGS)],
);

const plainSettings = replacing(
  "settings",
  () => Object.keys(PLAIN_SETTINGS).length,
  ({ input }, place) => {
    const [name, value] = Object.entries(PLAIN_SETTINGS)[place]!; // `place` is in range
    return input.settings[name] === value ? [] : [withSettings(input, { [name]: value })];
  },
);

/**
 * A pass that turns on settings under which a removal does not shift later random draws. They change the schedule, so
 * the failure must be found again.
 */
const localDraws = trying("settings", ({ input }) => {
  if (input.settings["isSliced"] === true) return [];
  const sliced = withSettings({ ...input, reseeds: [] }, { isSliced: true });
  return [withSettings(sliced, { isSteady: true, isFifo: true }), sliced];
});

function simplerFaults(part: string, formsOf: (fault: Fault) => readonly Fault[]): Pass {
  return replacing(
    part,
    ({ input }) => input.plan.faults.length,
    ({ input }, place) =>
      formsOf(input.plan.faults[place]!).map((fault) => withFaults(input, input.plan.faults.with(place, fault))),
  );
}

/**
 * A pass that removes two operations at once, for cases where neither can be removed alone, such as a write and its
 * read.
 */
const pairs = trying("operations", (failing) => {
  const called = calledIn(failing);
  if (called.length > PAIRED_MAX) return [];
  return called.flatMap((one, i) =>
    called.slice(i + 1).map((other) => {
      const kept = called.filter((each) => each !== one && each !== other);
      return { ...failing.input, workload: workloadOf(called, kept) };
    }),
  );
});

/**
 * Maximum number of operations for which all pairs are tried. With more, this would cost more runs than all earlier
 * passes.
 */
const PAIRED_MAX = 10;

/**
 * Returns a pass that lowers the system's numeric limits towards their minimum, so that fewer operations are needed to
 * reach them. It is skipped if only a few operations remain.
 */
function lowerLimits(least: LeastSettings): Pass {
  const names = Object.keys(least).filter((name) => !SETTINGS_OF_OTHER_PASSES.has(name));
  return replacing(
    "settings",
    () => names.length,
    (failing, place) => {
      const name = names[place]!; // `place` is in range
      const { input } = failing;
      const now = Number(input.settings[name]);
      const lowest = least[name]!;
      if (calledIn(failing).length <= FEW || now <= lowest) return [];
      const between = now > 2 * lowest && now < 16 * lowest ? [Math.ceil(now / 2), Math.floor((now * 3) / 4)] : [];
      return [lowest, ...between].map((value) => withSettings(input, { [name]: value }));
    },
  );
}

const SETTINGS_OF_OTHER_PASSES: ReadonlySet<string> = new Set(["nodes", "clients", "chaosUs", "scriptUs", "latencyUs"]);
const FEW = 4;

/**
 * Maximum number of ranges into which the operations are split for removal. Finer splits cost more runs than they save,
 * so they wait until coarser removals have left fewer operations.
 */
const PIECES_MAX = 64;
const COARSE_PIECES_MAX = 8;

const MANY = 24;
const VERY_MANY = 200;

function isSmall({ plan, workload }: WholeInput): boolean {
  return plan.faults.length <= 1 && workload.length <= FEW;
}

function where(isWorthIt: (input: WholeInput) => boolean, pass: Pass): Pass {
  return (failing, then) => (isWorthIt(failing.input) ? pass(failing, then) : then(failing));
}

/** A pass that removes the reseeds that earlier retries added, if they are no longer needed or reached. */
const schedules = removing(
  "schedules",
  ({ input }) => input.reseeds.length,
  ({ input }, from, to) => ({ ...input, reseeds: input.reseeds.toSpliced(from, to - from) }),
);

/**
 * A pass that removes only large portions of the faults and operations. If each attempt takes seconds, the budget may
 * end early, so these largest cuts must come first.
 */
const halves = untilNothingChanges(
  inTurn([fewerFaults(4), where(({ workload }) => workload.length > FEW, fewerOperations(2))]),
);

/** Above this many events, as after a long deadline, a run of `Host` programs is as slow as a run with guests. */
const SLOW_EVENTS = 10_000;
const halvesIfSlow: Pass = (failing, then) =>
  failing.details.result.events > SLOW_EVENTS ? halves(failing, then) : then(failing);

/** Up to this many events, attempts are so cheap that the order of the passes hardly matters. */
const QUICK_EVENTS = 2000;

export function everyPass(scenario: Scenario): Pass {
  const usual = usualPasses(scenario);
  const search = inTurn([unlikelyParts, untilNothingChanges(inTurn([idleTimes(true), singleParts])), idleTimes(false)]);
  const onTape = inTurn([
    stage("usual", marked(search, { isProvisional: true })),
    stage("usual", afterTape(scenario)),
    stage("thorough", usual),
  ]);
  const fewerCalls = untilNothingChanges(inTurn([faults, fewerOperations(), clients, mergedClients, chaos]));
  const ofLarge = pinning(onTape, stage("usual", usual));
  const ofFaults = inTurn([
    stage("first", inTurn([marked(noRestarts, { isFirstStep: true }), usual])),
    (failing, then) => (isReadable(failing) ? then(failing) : ofLarge(failing, then)),
    // Shrink the calls after the chaos phase only if the violation involves several. A single one, such as a final
    // read, merely observes what the earlier operations did.
    stage(
      "usual",
      adoptingClosingCalls(scenario, (failing) => closingCallsInProof(failing) > 1, fewerCalls),
    ),
    stage("usual", inTurn([simplerFaults("harm", milderFaults), schedules])),
    stage("last", inTurn([lessTape, singleMessages])),
    stage("usual", needlessFaults(fewerCalls)),
  ]);
  const ofEpisodes = inTurn([ownEpisodes, fewerOperations()]);
  return (failing, then) => (failing.details.result.episodes === undefined ? ofFaults : ofEpisodes)(failing, then);
}

/** Tries to end the run at its first uncaught error. That succeeds if this error is the failure being shrunk. */
const noRestarts: Pass = trying("restarts", ({ input }) =>
  input.supervisedHosts?.length ? [{ ...input, supervisedHosts: [] }] : [],
);

/**
 * Returns the passes that follow shrinking on a tape. That stage keeps faults that only affect the timing. These passes
 * change the schedule, and so can show that such faults are unnecessary.
 */
function afterTape(scenario: Scenario): Pass {
  const least = leastSettings(scenario);
  return inTurn([
    clients,
    fewerNodes(least),
    plainSettings,
    where(({ plan }) => plan.faults.length > 2, singleFault(scenario)),
    lowerLimits(least),
    untilNothingChanges(inTurn([withRetries(faults), fewerOperations()])),
  ]);
}

function usualPasses(scenario: Scenario): Pass {
  const ofFaults = passesOfFaults(scenario);
  const isLong = ({ workload }: WholeInput): boolean => workload.length > MANY;
  const endings = [ownKey, lastMoments, lastHalf].map((pass) => withRetries(pass, () => FEW));
  const shorter = inTurn([...endings.map((pass) => where(isLong, pass)), smallerStorm]);
  const firstStep = marked(inTurn([where(isLong, untilFailure), byEvidence]), { isFirstStep: true });
  const caughtUp: Pass = (failing, then) =>
    closingCallsInProof(failing) > 0 ? withoutUncalled(scenario)(failing, then) : then(failing);
  const ofGuests = inTurn([firstStep, caughtUp, shorter, halves, ofFaults]);
  const thinner = where(isLong, inTurn([allPlain, fewerOperations(1)]));
  const firstCuts = where(isLong, inTurn([untilFailure, noFaults]));
  const ofLong = inTurn([firstCuts, shorter, thinner, halvesIfSlow, ofFaults]);
  return (failing, then) => {
    const { events, programs = {} } = failing.details.result;
    const ofHosts = events > QUICK_EVENTS ? ofLong : inTurn([smallerStorm, ofFaults]);
    return (Object.keys(programs).length > 0 ? ofGuests : ofHosts)(failing, then);
  };
}

function passesOfFaults(scenario: Scenario): Pass {
  const least = leastSettings(scenario);
  const isLarge = (input: WholeInput): boolean => !isSmall(input);
  const hosts = [clients, mergedClients, fewerNodes(least)];
  const coarse = [faults, fewerOperations(COARSE_PIECES_MAX), fewerSorts("key"), fewerSorts("f"), ...hosts];
  const fine = [faults, fewerOperations(PIECES_MAX), ...hosts];
  return inTurn([
    lateFaults,
    withoutUncalled(scenario),
    chaos,
    withRetries(plainSettings),
    inTurn([faults, fewerOperations(1)]),
    withRetries(lastHalf, () => FEW),
    inTurn([simplerFaults("triggers", anchoredFaults), chaos, ...coarse, plainSettings]),
    // Try removing all operations. Such a run is very cheap, and many protocol failures need no operations.
    where(({ workload }) => workload.length > VERY_MANY, withRetries(fewerOperations(0))),
    where(
      ({ workload }) => workload.length > PIECES_MAX,
      inTurn([withRetries(localDraws), withRetries(aroundFailure, () => 2 * MANY)]),
    ),
    where(isLarge, singleFault(scenario)),
    where(isLarge, withRetries(localDraws)),
    untilNothingChanges(inTurn([chaos, ...coarse, plainSettings])),
    lowerLimits(least),
    inTurn(fine),
    withRetries(withoutIdleStart),
    inTurn([chaos, plainSettings]),
    untilNothingChanges(inTurn([...fine.map((pass) => withRetries(pass)), pairs])),
  ]);
}

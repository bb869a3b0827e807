/** Visits the crash states of a recorded workload, and those of each recovery, until one fails. */
import type { Fates } from "../../sim/disk/crash-states.ts";
import { hashText } from "../../sim/hash.ts";
import { Random } from "../../sim/random.ts";
import type { Problem, Recording, Start } from "./boot.ts";
import { type CrashChoice, CrashPoint, crashPositions } from "./points.ts";
import type { CrashCoverage } from "./report.ts";
import { allCrashes, countCrashes, selectCrashes } from "./selection.ts";

/** A failure that the search found. `crashes` has one crash, or a crash and a second one during its recovery. */
export type Finding = { readonly crashes: readonly CrashChoice[]; readonly problem: Problem };

export type SearchOptions = {
  readonly seed: string;
  readonly sectorBytes: number;
  readonly hasPowerLoss: boolean;
  readonly recover: (start: Start) => Promise<Recording>;
};

type Tally = { -readonly [name in keyof CrashCoverage]: CrashCoverage[name] };

/**
 * Maximum number of random crash states drawn per check in the quota. A draw may repeat a state that was already
 * checked.
 */
const TRIES_PER_CHECK = 3;
/**
 * Minimum number of second crashes to try in a recovery. Replaying a recovery is costly, so a small budget goes to a
 * few recoveries.
 */
const RECOVERY_CHECKS_MIN = 12;
/**
 * The factor by which a recovery after a kill gets more checks of second crashes, because a kill leaves unsynced data
 * for them to lose.
 */
const KILL_WEIGHT = 4;

export class Search {
  readonly workload: Tally = { crashPoints: 0, crashPointsVisited: 0, checks: 0, isExhaustive: true };
  readonly recovery: Tally = { ...this.workload };
  /** The keys of the distinct disk states that have been checked. */
  readonly states: Set<string> = new Set();
  readonly #options: SearchOptions;
  readonly #random: Random;
  /**
   * The checked combinations of disk state and progress notes. The value is true if the state came from a first crash,
   * whose recovery may be crashed again.
   */
  readonly #checked: Map<string, boolean> = new Map();
  #recoveryChecksMax = 0;

  constructor(options: SearchOptions) {
    this.#options = options;
    this.#random = new Random(options.seed, "crash-selection");
  }

  visitWorkload(recording: Recording, checksMax: number, recoveryChecksMax: number): Promise<Finding | null> {
    this.#recoveryChecksMax = recoveryChecksMax;
    return this.#visit(recording, checksMax, this.workload, "");
  }

  visitRecovery(recording: Recording, checksMax: number, notesKey = ""): Promise<Finding | null> {
    return this.#visit(recording, checksMax, this.recovery, notesKey);
  }

  async #visit(recording: Recording, budget: number, tally: Tally, firstNotesKey: string): Promise<Finding | null> {
    const positions = crashPositions(recording);
    const total = this.#count(recording, positions, budget);
    const point = new CrashPoint(recording, this.#options.sectorBytes);
    const end = tally.checks + Math.min(total, budget);
    let notesKey = firstNotesKey;
    let noteCount = point.notes.length;
    let remaining = Math.min(total, budget);
    tally.crashPoints += positions.length;
    for (const [i, position] of positions.entries()) {
      // If the budget cannot cover all crashes, give each point an equal share of the rest, rounded randomly so that
      // fractions add up.
      const points = positions.length - i;
      const quota = total <= budget ? total : Math.floor((end - tally.checks + this.#random.below(points)) / points);
      point.moveTo(position);
      for (; noteCount < point.notes.length; noteCount++) {
        const { lo, hi } = hashText(notesKey + JSON.stringify(point.notes[noteCount]));
        notesKey = `${lo}:${hi}`;
      }
      const isComplete = total <= budget || (quota > 0 && countCrashes(this.#all(point), quota) <= quota);
      if (!isComplete) tally.isExhaustive = false;
      if (quota === 0) continue;
      tally.crashPointsVisited++;
      const pointEnd = tally.checks + quota;
      let tries = 0;
      let twoCrashes: Finding | null = null;
      for (const fates of isComplete ? this.#all(point) : selectCrashes(point.states, quota, this.#random)) {
        if (!isComplete && (tally.checks >= pointEnd || tries++ >= quota * TRIES_PER_CHECK)) break;
        remaining = total <= budget ? remaining - 1 : end - tally.checks - 1;
        const finding = await this.#check(point, fates, { tally, notesKey, remaining });
        if (finding?.crashes.length === 1) return finding;
        if (finding === null) continue;
        // This failure needs two crashes. Keep searching this point with single crashes, which would give a simpler
        // failure.
        twoCrashes = finding;
        this.#recoveryChecksMax = 0;
      }
      if (twoCrashes !== null) return twoCrashes;
    }
    return null;
  }

  #all(point: CrashPoint): Iterable<Fates | null> {
    return allCrashes(point.states, this.#options.hasPowerLoss);
  }

  /** Returns the number of possible crashes at all crash points, but stops counting once it exceeds `max`. */
  #count(recording: Recording, positions: readonly number[], max: number): number {
    if (positions.length > max) return positions.length;
    const point = new CrashPoint(recording, this.#options.sectorBytes);
    let total = 0;
    for (const position of positions) {
      total += countCrashes(this.#all(point.moveTo(position)), max - total);
      if (total > max) break;
    }
    return total;
  }

  /**
   * Runs a recovery after one crash, unless that state was already checked, and may crash the recovery too. `remaining`
   * is an upper bound on the checks that will follow in this recording.
   */
  async #check(
    point: CrashPoint,
    fates: Fates | null,
    { tally, notesKey, remaining }: { tally: Tally; notesKey: string; remaining: number },
  ): Promise<Finding | null> {
    const isFirstCrash = tally === this.workload;
    const state = point.state(fates);
    // Never skip a kill with unsynced data: a second crash depends on what is unsynced, which the state's key does not
    // cover.
    const hasUnsynced =
      isFirstCrash && this.#options.hasPowerLoss && fates === null && point.states.unsynced.length > 0;
    if (!hasUnsynced) {
      const key = `${state.key}/${notesKey}`;
      const earlier = this.#checked.get(key);
      if (earlier === true || (earlier === false && !isFirstCrash)) return null;
      this.#checked.set(key, isFirstCrash);
    }
    this.states.add(state.key);
    tally.checks++;
    const crash = { recording: point.recording, position: point.position, fates };
    const recovery = await this.#options.recover(point.startAfter(fates, state));
    if (recovery.problem !== null) return { crashes: [crash], problem: recovery.problem };
    if (!isFirstCrash) return null;
    const finding = await this.#crashAgain(recovery, hasUnsynced, notesKey, remaining);
    return finding && { ...finding, crashes: [crash, ...finding.crashes] };
  }

  async #crashAgain(recovery: Recording, hasUnsynced: boolean, notesKey: string, remaining: number) {
    const points = crashPositions(recovery).length;
    // Do not crash a recovery that changes nothing: the first crash can produce all the same states.
    if (points === 1) return null;
    const left = this.#recoveryChecksMax - this.recovery.checks;
    const weight = hasUnsynced ? KILL_WEIGHT : 1;
    const share = (left * weight) / (remaining + weight);
    if (left > 0 && this.#random.below(RECOVERY_CHECKS_MIN * 1000) < share * 1000)
      return this.visitRecovery(recovery, Math.min(left, Math.max(RECOVERY_CHECKS_MIN, Math.floor(share))), notesKey);
    this.recovery.crashPoints += points;
    this.recovery.isExhaustive = false;
    return null;
  }
}

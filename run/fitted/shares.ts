/**
 * Divides a campaign's events among the classes of runs, for ready workloads. Runs differ tenfold in cost, so
 * the probability of a class is proportional to its share divided by its cost, which the profile predicts. The seed
 * still determines the class of its run.
 */
import { CHANCES } from "../../nemesis/draw/fitted/chances.ts";
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";
import type { Scenario } from "../scenario.ts";
import type { Setting } from "../settings.ts";
import { type LongChances, meanLongerChaos } from "./longer-chaos.ts";
import { costOf, meanLoad, sizesOf } from "./sizes.ts";

/**
 * The percentage of a campaign's events that each class of runs gets. If a test cannot have a class, its share goes to
 * the others.
 */
export const SHARES = {
  // Each run belongs to exactly one of the next four classes.
  small: 55,
  full: 20,
  long: 15,
  bulk: 10,
  // Runs with a very unreliable network take their share from the four classes above, in proportion.
  unreliable: 10,
  // The next two classes are drawn independently of a run's size, so their shares are also their probabilities.
  withoutFaults: 5,
  lateMessagesAlone: 10,
} as const;

export const PER_MILLION_IN_PERCENT = 10_000;
/** A smaller run size is used only if it costs at most this fraction of a full run. */
const SMALL_COST_MAX = 0.5;
/**
 * The number of the run that always has a bulk: thousands of operations at once. Fewer than one seed in a hundred may
 * draw a bulk, so a usual campaign would otherwise have none.
 */
const BULK_RUN = 30;
/**
 * The approximate length of the list from which a run's size is drawn, which sets the resolution of the probabilities.
 */
const SIZE_SLOTS = 200;

export type Shared = {
  /** The scenario, with the probabilities of its settings adjusted to give each class of runs its share of events. */
  readonly scenario: Scenario;
  /** The probabilities of a longer chaos phase, for a run of the full size without a bulk of operations. */
  readonly longChances: LongChances;
};

/**
 * The relative numbers of a campaign's runs in each class of `SHARES`. `sizes` has a weight for each run size: the
 * largest includes the long runs, and none includes the runs with a bulk of writes. `shares` is the sum of the
 * percentages of those classes that the test can have.
 */
type Weights = LongChances & {
  readonly sizes: Map<number, number>;
  readonly full: number;
  readonly bulk: number;
  readonly shares: number;
};

export function withShares(scenario: Scenario, profile: Profile): Shared {
  const settings: { [name: string]: Setting } = { ...scenario.settings };
  let longChances: LongChances = CHANCES;
  for (const { name, setting } of sizesOf(scenario)) {
    // Replace only the end of the name, because in a composition the setting has its part's prefix.
    const bulkName = name.replace(/runSize$/, "hasBulk");
    const bulk = settings[bulkName];
    const bulkSize = bulk?.kind === "boolean" ? bulk.size : undefined;
    const weights = weightsOf(scenario, profile, [...new Set(setting.of.map(Number))], bulkSize);
    const total = sumOf([...weights.sizes.values()]);
    const of = [...weights.sizes].flatMap(([size, weight]) =>
      Array(Math.ceil((SIZE_SLOTS * weight) / total)).fill(size),
    );
    settings[name] = { ...setting, of };
    if (bulk?.kind === "boolean" && bulkSize !== undefined)
      settings[bulkName] = {
        ...bulk,
        inRuns: { ...bulk.inRuns, [BULK_RUN]: true },
        truePerMillion: chanceOf(weights.bulk, total),
      };
    const unreliableName = name.replace(/runSize$/, "hasUnreliableNetwork");
    const unreliable = settings[unreliableName];
    const [size] = (unreliable?.kind === "boolean" && unreliable.requires?.[name]) || [];
    if (unreliable?.kind === "boolean" && size !== undefined) {
      const share = (weights.shares * SHARES.unreliable) / (100 - SHARES.unreliable);
      const truePerMillion = chanceOf(share / costOf(profile, Number(size), 1), total);
      settings[unreliableName] = { ...unreliable, truePerMillion };
    }
    longChances = {
      extendedRun: chanceOf(weights.extendedRun, weights.full + weights.longRun),
      longRun: chanceOf(weights.longRun, weights.full),
    };
  }
  return { scenario: { ...scenario, settings }, longChances };
}

function weightsOf(scenario: Scenario, profile: Profile, sizes: number[], bulkSize: number | undefined): Weights {
  const largest = Math.max(...sizes);
  const load = meanLoad(scenario, profile.loadMax);
  const fullCost = costOf(profile, largest, load);
  const smaller = sizes.filter((size) => size < largest && costOf(profile, size, 1) <= SMALL_COST_MAX * fullCost);
  const full = (SHARES.full + (smaller.length === 0 ? SHARES.small : 0)) / fullCost;
  const stretches = meanLongerChaos(scenario);
  const longShare = SHARES.long / Object.keys(stretches).length;
  const longWeight = (stretch: number | undefined): number =>
    stretch === undefined ? 0 : longShare / costOf(profile, largest, load, stretch);
  const extendedRun = longWeight(stretches.extendedRun);
  const longRun = longWeight(stretches.longRun);
  const bulk = bulkSize === undefined ? 0 : SHARES.bulk / costOf(profile, largest, bulkSize / largest);
  const ofSizes = new Map(smaller.map((size) => [size, SHARES.small / smaller.length / costOf(profile, size, 1)]));
  ofSizes.set(largest, full + extendedRun + longRun);
  const shares =
    SHARES.small + SHARES.full + (extendedRun + longRun > 0 ? SHARES.long : 0) + (bulk > 0 ? SHARES.bulk : 0);
  return { sizes: ofSizes, full, extendedRun, longRun, bulk, shares };
}

function chanceOf(weight: number, others: number): number {
  return Math.round((1_000_000 * weight) / (weight + others));
}

function sumOf(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0);
}

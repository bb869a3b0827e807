/**
 * A multi-armed bandit that picks the strategy for the next run of a portfolio search. It uses probability matching
 * with a floor (Thierens, "An adaptive pursuit strategy for allocating operator probabilities", GECCO 2005). The reward
 * is the number of runs with new coverage per event spent. Rewards decay, because a strategy's discoveries dry up.
 */
import type { Random } from "../../sim/random.ts";
import { pickWeighted } from "./weighted.ts";

/**
 * The strategies that the bandit chooses from. `jepsen` is excluded, because it serves only as a baseline for
 * comparison.
 */
export type Arm = "swarm" | "targeted" | "pct" | "coverage";

const ARMS: readonly Arm[] = ["swarm", "targeted", "pct", "coverage"];
/** The minimum probability of choosing each strategy, whatever its reward. */
const FLOOR = 0.1;
/** The factor by which past rewards decay after each round. */
const FADE = 0.8;

export class Bandit {
  readonly #accounts = new Map(ARMS.map((arm) => [arm, { finds: 0, events: 0 }]));

  pick(random: Random): Arm {
    const total = ARMS.reduce((sum, arm) => sum + this.#rate(arm), 0);
    const open = 1 - FLOOR * ARMS.length;
    return pickWeighted(random, ARMS, (arm) => FLOOR + (total === 0 ? 0 : (open * this.#rate(arm)) / total));
  }

  reward(arm: Arm, { isNew, events }: { readonly isNew: boolean; readonly events: number }): void {
    const account = this.#accounts.get(arm)!;
    account.finds += Number(isNew);
    account.events += events;
  }

  /** Decays the past rewards. Call it once per round. */
  fade(): void {
    for (const account of this.#accounts.values()) {
      account.finds *= FADE;
      account.events *= FADE;
    }
  }

  #rate(arm: Arm): number {
    const { finds, events } = this.#accounts.get(arm)!;
    return finds / (events + 1);
  }
}

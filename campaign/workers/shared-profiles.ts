/**
 * Lets one runner learn a scenario's profile for all others. Learning takes several trial runs, and gives the same
 * profile in every process (run/fitted/learn.ts), so sharing it changes no result.
 */
import type { Profile } from "../../nemesis/draw/fitted/profile.ts";

/** Gives a runner the profile, or null if that runner must learn it. */
type Answer = (profile: Profile | null) => void;

export class SharedProfiles {
  readonly #known: Map<string, Profile> = new Map();
  /** The runner that is learning each scenario's profile. */
  readonly #learners: Map<string, object> = new Map();
  readonly #waiting: Map<object, { readonly scenario: string; readonly answer: Answer }> = new Map();

  /** Calls `answer` at once, unless another runner is learning the profile. */
  request(runner: object, scenario: string, answer: Answer): void {
    const known = this.#known.get(scenario);
    if (known !== undefined) answer(known);
    else if (this.#learners.has(scenario)) this.#waiting.set(runner, { scenario, answer });
    else {
      this.#learners.set(scenario, runner);
      answer(null);
    }
  }

  add(scenario: string, profile: Profile): void {
    this.#known.set(scenario, profile);
    this.#release(scenario, profile);
  }

  /** True while some runner makes trial runs. */
  get isLearning(): boolean {
    return this.#learners.size > 0;
  }

  isWaiting(runner: object): boolean {
    return this.#waiting.has(runner);
  }

  /**
   * Call it when a runner's job has ended in any way. If the runner has failed to learn a profile, all that wait for it
   * try for themselves, because one attempt after the other could multiply a long time limit.
   */
  leave(runner: object): void {
    this.#waiting.delete(runner);
    for (const [scenario, learner] of this.#learners) if (learner === runner) this.#release(scenario, null);
  }

  #release(scenario: string, profile: Profile | null): void {
    this.#learners.delete(scenario);
    for (const [runner, request] of this.#waiting) {
      if (request.scenario !== scenario) continue;
      this.#waiting.delete(runner);
      request.answer(profile);
    }
  }
}

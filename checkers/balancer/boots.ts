/**
 * Holds a monitor's state for the current boot of each node, and checks deadlines on that node's clock, allowing for
 * pauses.
 */
import { addViolation } from "../design-rule.ts";
import type { Difference } from "../differences.ts";
import type { Origin } from "./record.ts";
import { type BalancerProperty, type BalancerViolation, VIOLATIONS_MAX, violationAt } from "./violation.ts";

/** Reads a node's monotonic clock. */
export type ClockOf = (host: string) => number;

/** A timer fires at most this long after its deadline, unless the node is paused. */
const TIMER_SLACK_US = 100;

export class Boots<State> {
  readonly violations: BalancerViolation[] = [];
  readonly #boots: Map<string, { readonly incarnation: number; readonly state: State; resumedUs: number }> = new Map();
  readonly #clockOf: ClockOf;
  readonly #create: () => State;

  constructor(clockOf: ClockOf, create: () => State) {
    this.#clockOf = clockOf;
    this.#create = create;
  }

  of(origin: Origin): State {
    return this.#boot(origin).state;
  }

  /** Call when a node's pause ends. */
  resumed(origin: Origin): void {
    this.#boot(origin).resumedUs = this.#clockOf(origin.host);
  }

  /**
   * Returns how long the node has run since `sinceUs` on its own clock, or since its last pause ended if that is later.
   */
  ranUs(origin: Origin, sinceUs: number): number {
    return this.#clockOf(origin.host) - Math.max(sinceUs, this.#boot(origin).resumedUs);
  }

  /** True if a timer set for `dueUs` on the node's clock must have fired by now. */
  isPast(origin: Origin, dueUs: number): boolean {
    return this.ranUs(origin, dueUs) > TIMER_SLACK_US;
  }

  violate(property: BalancerProperty, origin: Origin, message: string, differences?: readonly Difference[]): void {
    addViolation(this.violations, violationAt(property, origin, message, differences), VIOLATIONS_MAX);
  }

  #boot({ host, incarnation }: Origin): { readonly state: State; resumedUs: number } {
    let boot = this.#boots.get(host);
    if (boot?.incarnation !== incarnation)
      this.#boots.set(host, (boot = { incarnation, state: this.#create(), resumedUs: 0 }));
    return boot;
  }
}

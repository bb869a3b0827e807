/**
 * Implements observation channels. A `Topic` holds the observers of one kind of observation, and a `HostChannel` lets
 * one boot of a host publish to it.
 */
import type { Channel } from "./host.ts";
import type { Incarnation, Kernel } from "./kernel.ts";

/** The kind of observation with which a program exposes its state to invariants and traces (run/invariants/). */
export const STATE = "state";
/** The topic on which a traced run publishes a read-only copy of a host's state whenever that state has changed. */
export const STATE_CHANGE = "host.state";
/**
 * The kind of observation which announces that the test has restored an earlier state of the system. Invariants then
 * disregard the states that came before.
 */
export const STATE_RESET = "state.reset";

/**
 * Called with each observation that a host publishes. `hostIndex` is the position of that host among the run's hosts.
 */
export type Observer = (host: string, incarnation: number, data: unknown, hostIndex: number) => void;

export type Topic = {
  readonly kind: string;
  readonly observers: Observer[];
  /** True if an observer or the trace consumes observations of this kind. */
  isHeard: boolean;
  /** True once an observation of this kind has been delivered to the observers. */
  hasRecords?: boolean;
};

type Publisher = Pick<Kernel, "enter"> & {
  readonly config: { readonly hasObservationPoints: boolean };
  publish(incarnation: Incarnation, topic: Topic, data: unknown): void;
};

export class HostChannel implements Channel<unknown> {
  readonly #world: Publisher;
  readonly #incarnation: Incarnation;
  readonly #topic: Topic;

  constructor(world: Publisher, incarnation: Incarnation, topic: Topic) {
    this.#world = world;
    this.#incarnation = incarnation;
    this.#topic = topic;
  }

  get hasSubscribers(): boolean {
    return (this.#topic.isHeard || this.#world.config.hasObservationPoints) && this.#incarnation.isAlive;
  }

  publish(data: unknown): void {
    if (this.#world.enter(this.#incarnation)) this.#world.publish(this.#incarnation, this.#topic, data);
  }
}

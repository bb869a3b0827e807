/** Observations of one kind: who listens, and the end of it that one boot of a host holds. */
import type { Channel } from "./host.ts";
import type { Incarnation, Kernel } from "./kernel.ts";

/** `hostIndex` is the place of the host among those of the run. */
export type Observer = (host: string, incarnation: number, data: unknown, hostIndex: number) => void;

export type Topic = {
  readonly kind: string;
  readonly observers: Observer[];
  /** By an observer, or by the trace. */
  isHeard: boolean;
  /** Set once its observers have got a record. */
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

/**
 * The synchronous listeners of one kind of event. They run in the middle of a protocol step, so nothing that a listener
 * does may interrupt that step, or affect what the other listeners receive.
 */
import type { Host } from "../../sim/host.ts";
import { demandLike } from "../kit/demands.ts";

type Listener<Event> = (event: Event) => void;

/** An event, with the listeners that were registered when it happened. */
type Delivery<Event> = { readonly event: Event; readonly listeners: readonly Listener<Event>[] };

export class Listeners<Event> {
  readonly #host: Host;
  // Invariant: the array is replaced and never modified, because deliveries refer to it.
  #listeners: readonly Listener<Event>[] = [];
  readonly #queue: Delivery<Event>[] = [];

  constructor(host: Host) {
    this.#host = host;
  }

  /** Registers a listener for the events that happen from now on. */
  add(listener: Listener<Event>): void {
    demandLike("listener", listener, Function);
    this.#listeners = [...this.#listeners, listener];
  }

  /** Calls the listeners. An event that a listener causes is delivered after all listeners have had the current event. */
  notify(event: Event): void {
    if (this.#queue.push({ event, listeners: this.#listeners }) > 1) return;
    for (const delivery of this.#queue) for (const listener of delivery.listeners) this.#call(listener, delivery.event);
    this.#queue.length = 0;
  }

  /** Calls a listener. If it throws, the error becomes an uncaught error of the host once the step is complete. */
  #call(listener: Listener<Event>, event: Event): void {
    try {
      listener(event);
    } catch (error) {
      this.#host.timers.after(0, () => {
        throw error;
      });
    }
  }
}

/**
 * Tracks which event scheduled which in a traced run. This is the happens-before relation (Lamport, CACM 21(7), 1978),
 * without the order of events on the same host.
 *
 * Events that have no record in the trace (such as a hop inside the network) are skipped, so that every cause can be
 * looked up in the trace.
 */
import type { EventId } from "./kernel.ts";

export class Causes {
  /** For each pending event, the number of the event during which it was scheduled. */
  readonly #schedulers: Map<EventId, number> = new Map();
  /** For each event number, the event's nearest ancestor that has a trace record. 0 stands for the scenario itself. */
  readonly #causes: number[] = [0];
  readonly #isRecorded: boolean[] = [true];

  scheduled(id: EventId, during: number): void {
    this.#schedulers.set(id, during);
  }

  /** Forgets a scheduled event that will never run. */
  dropped(id: EventId): void {
    this.#schedulers.delete(id);
  }

  began(event: number, id: EventId): void {
    const scheduler = this.#schedulers.get(id) ?? 0;
    this.#schedulers.delete(id);
    this.#causes[event] = this.#isRecorded[scheduler] === true ? scheduler : this.#causes[scheduler]!;
    this.#isRecorded[event] = false;
  }

  /** Notes that the event has a trace record, and returns the number of the event that caused it. */
  recorded(event: number): number {
    this.#isRecorded[event] = true;
    return this.#causes[event]!;
  }
}

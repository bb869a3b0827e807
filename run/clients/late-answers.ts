/**
 * Answers that arrive after their operation has timed out. The client has gone on by then, so the history that checks
 * see is amended: the timeout is removed, and the answer stands at its real time of return.
 */
import type { HistoryEvent } from "../../checkers/history.ts";
import type { TraceRecord } from "../../sim/trace.ts";
import type { World } from "../../sim/world.ts";

/** An operation that has timed out, and may still be answered. */
export type TimedOut = { readonly host: string; readonly invocation: HistoryEvent; readonly timeout: HistoryEvent };

const STEP_US = 100_000;
/** A call may never return, so a wait may add only half to the events of the run, or this many if that is more. */
const EVENTS_MIN = 5_000;

export class LateAnswers {
  /** Once it is set, a timeout stands even if its call returns. */
  isClosed = false;
  readonly #open: Set<TimedOut> = new Set();
  /** Each with the process that it has in the amended history. */
  readonly #answered: Map<TimedOut, number> = new Map();

  expect(call: TimedOut): void {
    this.#open.add(call);
  }

  /** Without a process, the call has ended and its timeout stands. */
  settle(call: TimedOut, process?: number): void {
    this.#open.delete(call);
    if (process !== undefined) this.#answered.set(call, process);
  }

  /** The calls of an earlier boot never return. */
  forget(host: string): void {
    for (const call of this.#open) if (call.host === host) this.#open.delete(call);
  }

  amended(history: readonly HistoryEvent[]): readonly HistoryEvent[] {
    if (this.#answered.size === 0) return history;
    const timeouts = new Set([...this.#answered.keys()].map(({ timeout }) => timeout));
    const processes = new Map([...this.#answered].map(([{ invocation }, process]) => [invocation, process]));
    return history
      .filter((event) => !timeouts.has(event))
      .map((event, index) => ({ ...event, index, process: processes.get(event) ?? event.process }));
  }

  /** Reports find the records of an operation by its process. The trace keeps the timeouts. */
  amendedTrace(trace: readonly TraceRecord[]): readonly TraceRecord[] {
    if (this.#answered.size === 0) return trace;
    const processes = new Map<string, number>();
    for (const [{ invocation, timeout }, moved] of this.#answered)
      for (const { type, process, timeUs } of [invocation, timeout])
        processes.set(`client.${type} ${process} ${timeUs}`, moved);
    return trace.map((record) => {
      const process = processes.get(`${record.action} ${record.data?.["process"]} ${record.timeUs}`);
      return process === undefined ? record : { ...record, data: { ...record.data, process } };
    });
  }

  /** Goes on while a call is open that is younger than `withinUs`. `runUntil` resolves to false if the run has ended. */
  async wait(world: World, withinUs: number, runUntil: (timeUs: number) => Promise<boolean>): Promise<void> {
    const { eventCount, eventsMax } = world;
    const eventsEnd = eventCount + Math.min(Math.max(EVENTS_MIN, eventCount / 2), (eventsMax - eventCount) / 2);
    const isAwaited = (): boolean =>
      [...this.#open].some(({ invocation }) => world.nowUs < invocation.timeUs + withinUs);
    for (let goesOn = true; goesOn && world.eventCount < eventsEnd && isAwaited(); )
      goesOn = await runUntil(world.nowUs + STEP_US);
  }
}

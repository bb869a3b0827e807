/** The state of one client of the workload. */
import type { PlannedOperation } from "../scenario.ts";
import type { CallRecord } from "./call-records.ts";
import type { HistoryEvent } from "../../checkers/history.ts";
import type { SteeringClient } from "./steering-client.ts";

/** An outstanding operation. If it threw, `thrown` has the error's message; the history has only the error's name. */
export type Call = {
  readonly operation: PlannedOperation;
  readonly process: number;
  readonly record: CallRecord;
  readonly onEnd?: ((completion: HistoryEvent) => void) | undefined;
  readonly phase: number;
  readonly arrival?: HistoryEvent["arrival"];
  /** The clients that have already refused this operation. Set only if the operation was forwarded. */
  readonly refusers?: readonly Slot[];
  thrown?: string;
};

export type Slot = {
  readonly host: string;
  readonly place: number;
  readonly clientCount: number;
  client: SteeringClient | null;
  isRetired?: boolean;
  /**
   * The client's current process number in the history. It is replaced after an operation with an unknown outcome
   * (`info`).
   */
  process: number;
  /** The highest process number that this client has used. */
  processMax: number;
  queue: readonly PlannedOperation[];
  next: number;
  mustSucceed: boolean;
  readonly outstanding: Set<Call>;
  /** The open calls that do not block the client's queue: forwarded calls, and calls of an open-loop workload. */
  readonly detached: Set<Call>;
  /** Callbacks that each start a call which is due, once the client is below its limit of concurrent calls. */
  waiting: (() => void)[];
  /** The operations that were forwarded to this client and that it has not started. */
  readonly inbox: Set<PlannedOperation>;
  forwarded: number;
  /**
   * Incremented whenever the client is assigned a new list of operations, so that calls of earlier phases can be
   * recognised.
   */
  phase: number;
  invokedUs: number;
  /** The error of the client's last operation, or null if that operation succeeded or gave no error. */
  lastError: string | null;
  /** The number of times that the client has retried its current operation. */
  retries: number;
  /** The time at which the client's pause before its next operation ends. It is 0 before a retry. */
  dueUs: number;
};

export const newSlot = (host: string, place: number, all: readonly string[]): Slot => ({
  host,
  place,
  client: null,
  process: place,
  processMax: place,
  queue: [],
  next: 0,
  mustSucceed: false,
  outstanding: new Set(),
  invokedUs: 0,
  lastError: null,
  retries: 0,
  dueUs: 0,
  clientCount: all.length,
  detached: new Set(),
  waiting: [],
  inbox: new Set(),
  forwarded: 0,
  phase: 0,
});

export const newProcess = (slot: Slot): number => (slot.processMax += slot.clientCount);

/** Returns the client's current process number, or a new number if an open call already uses that one. */
export function processOf(slot: Slot): number {
  for (const calls of [slot.outstanding, slot.detached])
    for (const { process } of calls) if (process === slot.process) return newProcess(slot);
  return slot.process;
}

/** True if `call` is an attempt of the client's current operation, and that operation must succeed. */
export const isRequired = (slot: Slot, call: Call): boolean =>
  slot.mustSucceed && slot.queue[slot.next - 1] === call.operation;

/** Requeues the client's last operation for a retry. The client's `nextAttempt` may substitute another operation. */
export function repeatLast(slot: Slot): void {
  slot.next--;
  const next = slot.client?.nextAttempt?.(slot.queue[slot.next]!, slot.lastError);
  if (next !== undefined) slot.queue = slot.queue.with(slot.next, next);
}

export const hasRoom = ({ outstanding, detached, mustSucceed, client }: Slot): boolean =>
  outstanding.size + detached.size < (mustSucceed ? 1 : (client?.load?.callsMax ?? 1));
export const isQuiet = (slot: Slot): boolean => isIdle(slot) && slot.detached.size === 0;
export const isIdle = (slot: Slot): boolean => slot.outstanding.size === 0 && slot.next >= slot.queue.length;

export function describeWait(slot: Slot): string {
  const [call] = [...slot.outstanding, ...slot.detached];
  const operation = call?.operation ?? slot.queue[slot.next]!;
  const what = `${operation.f}${operation.key === undefined ? "" : ` ${operation.key}`}`;
  const last = slot.lastError === null ? "" : `; last error: ${slot.lastError}`;
  if (call === undefined) return `client ${slot.host} could not complete ${what}${last}`;
  return `client ${slot.host} waits for ${what} since ${(slot.invokedUs / 1000).toFixed(3)} ms${last}`;
}

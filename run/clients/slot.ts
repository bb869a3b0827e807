/** The state of one client of the workload. */
import type { Client, PlannedOperation } from "../scenario.ts";
import type { CallFate } from "./call-fates.ts";
import type { HistoryEvent } from "../../checkers/history.ts";

/** An outstanding operation. `thrown` has the message of its error, of which the history has only the name. */
export type Call = {
  readonly operation: PlannedOperation;
  readonly process: number;
  readonly fate: CallFate;
  readonly onEnd?: ((completion: HistoryEvent) => void) | undefined;
  readonly phase: number;
  readonly arrival?: HistoryEvent["arrival"];
  /** For forwarded work. */
  readonly refusers?: readonly Slot[];
  thrown?: string;
};

export type Slot = {
  readonly host: string;
  readonly place: number;
  readonly clientCount: number;
  client: Client | null;
  isRetired?: boolean;
  /** The process number in the history; it is replaced after an `info`. */
  process: number;
  /** The highest number that this client has used. */
  processMax: number;
  queue: readonly PlannedOperation[];
  next: number;
  mustSucceed: boolean;
  readonly outstanding: Set<Call>;
  /** The open calls that its queue does not wait for: forwarded ones, and those of an open loop. */
  readonly detached: Set<Call>;
  /** Each starts a call that is due, once there is room. */
  waiting: (() => void)[];
  /** Forwarded work that it has not begun. */
  readonly inbox: Set<PlannedOperation>;
  forwarded: number;
  /** Counts its assignments. */
  phase: number;
  invokedUs: number;
  /** The error of its last operation, if that did not succeed. */
  lastError: string | null;
  /** How often it has repeated its current operation. */
  retries: number;
  /** The end of its current pause. */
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

/** Its own number, unless an open call has that. */
export function processOf(slot: Slot): number {
  for (const calls of [slot.outstanding, slot.detached])
    for (const { process } of calls) if (process === slot.process) return newProcess(slot);
  return slot.process;
}

/** Puts the last operation back into the queue, or the one that its client tries in its place. */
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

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
  thrown?: string;
};

export type Slot = {
  readonly host: string;
  readonly place: number;
  client: Client | null;
  /** The process number in the history; it is replaced after an `info`. */
  process: number;
  /** The highest number that this client has used. */
  processMax: number;
  queue: readonly PlannedOperation[];
  next: number;
  mustSucceed: boolean;
  readonly outstanding: Set<Call>;
  invokedUs: number;
  /** The error of its last operation, if that did not succeed. */
  lastError: string | null;
  /** How often it has repeated its current operation. */
  retries: number;
  /** The end of its current pause. */
  dueUs: number;
};

export const isIdle = (slot: Slot): boolean => slot.outstanding.size === 0 && slot.next >= slot.queue.length;

export function describeWait(slot: Slot): string {
  const [call] = slot.outstanding;
  const operation = call?.operation ?? slot.queue[slot.next]!;
  const what = `${operation.f}${operation.key === undefined ? "" : ` ${operation.key}`}`;
  const last = slot.lastError === null ? "" : `; last error: ${slot.lastError}`;
  if (call === undefined) return `client ${slot.host} could not complete ${what}${last}`;
  return `client ${slot.host} waits for ${what} since ${(slot.invokedUs / 1000).toFixed(3)} ms${last}`;
}

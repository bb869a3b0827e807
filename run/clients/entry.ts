/** Converts an invocation or an outcome into an entry of the history. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { resemblesResult } from "../../checkers/results.ts";
import type { GivenOutcome } from "../scenario.ts";
import type { Call } from "./slot.ts";

export type CallEvent = GivenOutcome | { readonly type: "invoke" };

export function entryOf(
  call: Call,
  reported: CallEvent,
  { index, timeUs }: { index: number; timeUs: number },
): HistoryEvent {
  const { record, process, arrival } = call;
  const { f, key } = record.operation;
  const { type } = reported;
  const value = type === "ok" && reported.value !== undefined ? reported.value : record.operation.value;
  const event: { -readonly [Name in keyof HistoryEvent]: HistoryEvent[Name] } =
    key === undefined ? { index, timeUs, process, type, f, value } : { index, timeUs, process, type, f, key, value };
  if (type === "ok" && reported.result !== undefined) event.result = reported.result;
  // Record a null result, so that the argument is not mistaken for the result. The digest is unaffected, because it
  // hashes only what the client reported.
  else if (type === "ok" && reported.value === undefined && resemblesResult(f, value)) event.result = null;
  if (type !== "ok" && type !== "invoke" && reported.error !== undefined) event.error = reported.error;
  if (arrival !== undefined) event.arrival = arrival;
  return event;
}

/** Converts an invocation or an outcome into an entry of the history. */
import type { HistoryEvent } from "../../checkers/history.ts";
import { resemblesResult } from "../../checkers/results.ts";
import type { GivenOutcome } from "../scenario.ts";
import type { Call } from "./slot.ts";

export type Said = GivenOutcome | { readonly type: "invoke" };

export function entryOf(call: Call, said: Said, { index, timeUs }: { index: number; timeUs: number }): HistoryEvent {
  const { fate, process, arrival } = call;
  const { f, key } = fate.operation;
  const { type } = said;
  const value = type === "ok" && said.value !== undefined ? said.value : fate.operation.value;
  const event: { -readonly [Name in keyof HistoryEvent]: HistoryEvent[Name] } =
    key === undefined ? { index, timeUs, process, type, f, value } : { index, timeUs, process, type, f, key, value };
  if (type === "ok" && said.result !== undefined) event.result = said.result;
  // Record a null result, so that the argument is not mistaken for the result. The digest is unaffected, because it
  // hashes only what the client reported.
  else if (type === "ok" && said.value === undefined && resemblesResult(f, value)) event.result = null;
  if (type !== "ok" && type !== "invoke" && said.error !== undefined) event.error = said.error;
  if (arrival !== undefined) event.arrival = arrival;
  return event;
}

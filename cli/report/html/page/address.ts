/**
 * Converts between a trace record and the fragment of the page's URL, such as `#event=6&record=3` for the third record
 * of event 6. A fragment without `record` names the event's first record.
 */
import type { RunModel } from "./model.ts";

export function addressOf(model: RunModel, i: number): string {
  const event = model.event[i]!;
  const ordinal = i - model.firstOf(event)! + 1;
  return ordinal === 1 ? `#event=${event}` : `#event=${event}&record=${ordinal}`;
}

/** Returns the record that an address names, or null if the page has no such record. */
export function recordAtAddress(model: RunModel, address: string): number | null {
  const [, event, ordinal = "1"] = /^#event=(\d+)(?:&record=([1-9]\d*))?$/.exec(address) ?? [];
  const first = event === undefined ? null : model.firstOf(Number(event));
  const i = first === null ? -1 : first + Number(ordinal) - 1;
  return model.event[i] === Number(event) ? i : null;
}

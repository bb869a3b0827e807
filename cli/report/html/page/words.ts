/** Describes trace records in words, as the terminal prints them. */
import { describeRecord } from "../../../../explain/trace/describe.ts";
import type { RunModel } from "./model.ts";

const WORDS_MAX = 140;

export function wordsOf(model: RunModel, i: number): string {
  const action = model.actionOf(i);
  if (!model.texts.has(i)) return action;
  const timeUs = model.timeUs[i]!;
  const event = model.event[i]!;
  const host = model.host[i]! < 0 ? null : model.hostOf(i);
  const text = describeRecord({ timeUs, event, host, action, cause: 0, data: model.dataOf(i) as never });
  return text.length > WORDS_MAX ? `${text.slice(0, WORDS_MAX - 1)}…` : text;
}

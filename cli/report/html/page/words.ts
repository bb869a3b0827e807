/** Describes trace records in words, as the terminal prints them, and labels operations and faults. */
import { describeRecord } from "../../../../explain/trace/describe.ts";
import { NEMESIS_ACTION, type PageFault, STEP_ACTION } from "../page-data.ts";
import type { RunModel } from "./model.ts";

const WORDS_MAX = 140;

export function wordsOf(model: RunModel, i: number): string {
  const text = wholeWordsOf(model, i);
  return text.length > WORDS_MAX ? `${text.slice(0, WORDS_MAX - 1)}…` : text;
}

export function wholeWordsOf(model: RunModel, i: number): string {
  const action = model.actionOf(i);
  if (!model.texts.has(i)) return action;
  const timeUs = model.timeUs[i]!;
  const event = model.event[i]!;
  const host = model.host[i]! < 0 ? null : model.hostOf(i);
  const data = model.dataOf(i);
  if (action === NEMESIS_ACTION) return String(data["text"]);
  if (action === STEP_ACTION) return String(data["text"]).replace(host === null ? "" : `${host} `, "");
  return describeRecord({ timeUs, event, host, action, cause: 0, data: data as never });
}

export function operationLabel({ page }: RunModel, operation: number): string {
  const { process, host, text } = page.operations[operation]!;
  return `${host < 0 || page.history ? `process ${process}` : `client ${page.hosts[host]}`} ${text}`;
}

export function faultLabel({ page }: RunModel, { kind, hosts }: PageFault): string {
  return [kind, ...hosts.map((host) => page.hosts[host]!)].join(" ");
}

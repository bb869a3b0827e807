/**
 * The trace: every event of a run, for people. Recorded only when asked for; recording changes nothing.
 * docs/reference/trace.md has the format.
 */
import type { PlainData } from "./host.ts";
import type { Omittable } from "./omittable.ts";
import { withEnds, withShortLists } from "./short-text.ts";

export type TraceRecord = {
  /** The number of the event during which this happened, from 1; 0 is the set-up. */
  readonly event: number;
  readonly timeUs: number;
  readonly host: string | null;
  /** `component.verb`: "net.deliver", "disk.sync", "host.kill". */
  readonly action: string;
  readonly data?: { readonly [key: string]: PlainData | undefined };
  /**
   * The traced event from which this one was scheduled: the sender of a message, the start of a timer. 0: the scenario,
   * between two events.
   */
  readonly cause: number;
};

/** Exported as `TraceRecord`: a record of a run, or one that a program builds. */
export type PublicTraceRecord = Omittable<TraceRecord, "cause">;

const BYTES_SHOWN_MAX = 64;

const CONTENT_MAX = 400;

/** What is in a message, as JSON of at most 400 characters: a snapshot in every chunk of a trace would be most of it. */
export function contentText(message: unknown, lengthMax: number = CONTENT_MAX): string {
  const text = JSON.stringify(message, (_key, value: unknown) => {
    if (value instanceof Uint8Array) return hex(value);
    if (value instanceof Map || value instanceof Set) return [...value];
    return typeof value === "bigint" ? value.toString() : value;
  });
  return withEnds(withShortLists(text ?? "", lengthMax), lengthMax);
}

/** One line of JSON with keys in a fixed order; bytes as lower-case hexadecimal, cut at 64 bytes. */
export function formatTraceRecord(record: PublicTraceRecord): string {
  const line: Record<string, unknown> = { event: record.event, timeUs: record.timeUs };
  if (record.host !== null) line["host"] = record.host;
  line["action"] = record.action;
  if (record.data !== undefined) line["data"] = record.data;
  line["cause"] = record.cause;
  return toText(line);
}

/** What belongs to a record's action, as in its line; empty when there is nothing. */
export function formatTraceData({ data }: TraceRecord): string {
  return data === undefined ? "" : toText(data);
}

function toText(value: unknown): string {
  return JSON.stringify(value, (_key, each: unknown) => (each instanceof Uint8Array ? hex(each) : each));
}

function hex(bytes: Uint8Array): string {
  let text = "";
  for (const byte of bytes.subarray(0, BYTES_SHOWN_MAX)) text += byte.toString(16).padStart(2, "0");
  return bytes.length > BYTES_SHOWN_MAX ? `${text}… (${bytes.length} bytes)` : text;
}

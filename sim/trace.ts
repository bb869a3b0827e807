/**
 * Defines the trace, a human-readable log of everything that happens in a run. It is recorded only on request, and
 * recording does not change the run. docs/reference/trace.md describes the format.
 */
import type { PlainData } from "./host.ts";
import { withEnds, withShortLists } from "./short-text.ts";

export type TraceRecord = {
  /**
   * The number of the event that produced this record, counted from 1. It is 0 for the set-up before the first event.
   */
  readonly event: number;
  readonly timeUs: number;
  readonly host: string | null;
  /** What happened, in the form `component.verb`, such as "net.deliver", "disk.sync" or "host.kill". */
  readonly action: string;
  readonly data?: { readonly [key: string]: PlainData | undefined };
  /**
   * The number of the traced event that scheduled this record's event, such as the one that sent a message or set a
   * timer. It is 0 if the scenario scheduled it between two events.
   */
  readonly cause: number;
};

const BYTES_SHOWN_MAX = 64;

const CONTENT_MAX = 400;

/**
 * Returns a message's contents as JSON, shortened to `lengthMax` characters (default 400). Without a limit, large
 * messages such as snapshot chunks would dominate the trace.
 */
export function contentText(message: unknown, lengthMax: number = CONTENT_MAX): string {
  const text = JSON.stringify(message, (_key, value: unknown) => {
    if (value instanceof Uint8Array) return hex(value);
    if (value instanceof Map || value instanceof Set) return [...value];
    return typeof value === "bigint" ? value.toString() : value;
  });
  return withEnds(withShortLists(text ?? "", lengthMax), lengthMax);
}

/**
 * Formats a trace record as one line of JSON, with its keys in a fixed order. Byte arrays become lower-case
 * hexadecimal, cut at 64 bytes.
 */
export function formatTraceRecord(record: TraceRecord): string {
  const line: Record<string, unknown> = { event: record.event, timeUs: record.timeUs };
  if (record.host !== null) line["host"] = record.host;
  line["action"] = record.action;
  if (record.data !== undefined) line["data"] = record.data;
  line["cause"] = record.cause;
  return toText(line);
}

/** Formats the `data` of a trace record as JSON, or returns "" if it has none. */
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

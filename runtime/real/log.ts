/** Log records, and their form as JSON lines. */
import type { PlainData } from "../../sim/host.ts";

export type LogLevel = "info" | "warn" | "error";

export type LogRecord = {
  /** The time of the record, in ISO 8601 and UTC. */
  readonly time: string;
  /** The severity. */
  readonly level: LogLevel;
  /** The name of the host. */
  readonly host: string;
  /** The text of the log message. */
  readonly message: string;
  /** The data that was logged with the message. */
  readonly details?: PlainData;
};

/**
 * Matches control and text-direction characters that JSON.stringify does not escape, and that a terminal would
 * interpret.
 */
const UNPRINTABLE = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** Formats a log record as one line of JSON, with byte arrays in base64. */
export function logLine(record: LogRecord): string {
  let text: string;
  try {
    text = JSON.stringify(record, (_key, value: unknown) =>
      value instanceof Uint8Array ? Buffer.from(value).toString("base64") : value,
    );
  } catch (error) {
    text = JSON.stringify({ ...record, message: String(record.message), details: { detailsError: String(error) } });
  }
  return `${text.replace(UNPRINTABLE, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`)}\n`;
}

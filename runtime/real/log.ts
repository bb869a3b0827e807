/** Log records, and their form as JSON lines. */
import type { PlainData } from "../../sim/host.ts";

export type LogLevel = "info" | "warn" | "error";

export type LogRecord = {
  /** ISO 8601, in UTC. */
  readonly time: string;
  /** The severity. */
  readonly level: LogLevel;
  /** The name of the host. */
  readonly host: string;
  /** What happened. */
  readonly message: string;
  /** The data that was logged with the message. */
  readonly details?: PlainData;
};

/** Control and direction characters that JSON leaves as they are, and that a terminal would obey. */
const UNPRINTABLE = /[\u007f-\u009f\u2028-\u202e\u2066-\u2069]/g;

/** One line of JSON, with byte arrays in base64. */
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

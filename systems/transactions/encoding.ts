/** Validates the application's keys, values and scan options, and converts them to and from bytes. */
import { unknownOptionText } from "../../sim/unknown-options.ts";
import { type Bytes, bytesOfText, textOfBytes } from "../kit/byte-string.ts";
import { DecodeError } from "../kit/decode-error.ts";
import { intersection, type Span } from "../ranges/keys.ts";
import { TransactionLimitError, TransactionUsageError } from "./errors.ts";
import { TRANSACTION_LIMITS } from "./protocol.ts";

/** How strings are converted to bytes. With `latin1`, each character is one byte, as in `buffer.toString("latin1")`. */
export type Encoding = "utf8" | "latin1";

/** Options of a scan, which returns the keys that meet all given conditions, in byte order. */
export type ScanOptions = {
  /** The lower bound of the keys, inclusive. */
  readonly start?: string;
  /** The upper bound of the keys, exclusive. */
  readonly end?: string;
  readonly prefix?: string;
  /** Maximum number of entries to return. */
  readonly limit?: number;
  /** If true, the scan returns keys in descending order. */
  readonly isBackward?: boolean;
};

const NOT_A_BYTE = /[\u0100-\uffff]/;
const SCAN_OPTIONS = ["start", "end", "prefix", "limit", "isBackward"];

export function encodeKey(key: string, encoding: Encoding): Bytes {
  return encode(key, encoding, "key", TRANSACTION_LIMITS.keyBytes);
}

export function encodeValue(value: string, encoding: Encoding): Bytes {
  return encode(value, encoding, "value", TRANSACTION_LIMITS.valueBytes);
}

function encode(text: string, encoding: Encoding, what: string, bytesMax: number): Bytes {
  if (typeof text !== "string") throw new TransactionUsageError(`A ${what} must be a string.`);
  if (encoding === "latin1" && NOT_A_BYTE.test(text))
    throw new TransactionUsageError(`A ${what} in latin1 must have no character above U+00FF.`);
  const bytes = encoding === "utf8" ? bytesOfText(text) : text;
  if (bytes.length <= bytesMax) return bytes;
  throw new TransactionLimitError(`A ${what} has ${bytes.length} bytes; the limit is ${bytesMax}.`);
}

export function decodeText(bytes: Bytes, encoding: Encoding): string {
  try {
    return encoding === "utf8" ? textOfBytes(bytes) : bytes;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw new TransactionUsageError('A stored key or value is not UTF-8. Read it with the encoding "latin1".');
  }
}

/**
 * Returns the span of keys that a scan covers, which may be empty. Throws TransactionUsageError for invalid options.
 */
export function spanOfScan(options: ScanOptions, encoding: Encoding): Span {
  const unknown = Object.keys(options).find((name) => !SCAN_OPTIONS.includes(name));
  if (unknown !== undefined) throw new TransactionUsageError(unknownOptionText("A scan", unknown, SCAN_OPTIONS));
  const { start = "", end, prefix = "", limit = 0 } = options;
  if (!Number.isSafeInteger(limit) || limit < 0)
    throw new TransactionUsageError(`The limit of a scan is ${limit}: it has to be an integer from 0.`);
  const between = { start: encodeKey(start, encoding), end: end === undefined ? null : encodeKey(end, encoding) };
  return intersection(between, spanOfPrefix(encodeKey(prefix, encoding)));
}

function spanOfPrefix(prefix: Bytes): Span {
  let last = prefix.length - 1;
  while (prefix[last] === "\xff") last -= 1;
  const end = last < 0 ? null : prefix.slice(0, last) + String.fromCharCode(prefix.charCodeAt(last) + 1);
  return { start: prefix, end };
}

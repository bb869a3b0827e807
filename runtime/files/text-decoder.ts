/**
 * Decodes a user's text file: UTF-8, or UTF-16 with a byte order mark, with any line ending. Invalid bytes are an
 * error, because replacing them would make different values equal.
 */
import { isUtf8 } from "node:buffer";

/** Thrown for bytes that are not text in a supported encoding. `line` counts from 1. */
export class EncodingError extends Error {
  readonly line: number;

  constructor(line: number, found: string) {
    super(`line ${line}: expected text in UTF-8, found ${found}`);
    this.name = "EncodingError";
    this.line = line;
  }
}

export type DecodeOptions = {
  /**
   * If true, each byte that is not UTF-8 becomes the lone surrogate U+DC00 + byte instead of an error. This is for
   * formats whose comments may use a legacy encoding. The parser must refuse such surrogates outside comments.
   */
  readonly escapesInvalidBytes?: boolean;
};

export type Encoding = "utf-8" | "utf-16le" | "utf-16be";

const MARK_BYTES_MAX = 4;

/** The decoded text of one chunk. Invalid bytes appear as U+FFFD in `raw`, and `flaw` then describes the problem. */
type Decoded = { readonly raw: string; readonly flaw?: string };
type Decode = (bytes: Uint8Array, isLast: boolean) => Decoded;

/** Yields the text without its byte order mark, with "\n" for every line ending. Throws EncodingError. */
export function* decodeText(chunks: Iterable<Uint8Array>, options: DecodeOptions = {}): Generator<string> {
  let line = 1;
  let followsReturn = false;
  for (const { raw, flaw } of decoded(chunks, options)) {
    const rest: string = followsReturn && raw.startsWith("\n") ? raw.slice(1) : raw;
    const text = rest.includes("\r") ? rest.replace(/\r\n?/g, "\n") : rest;
    if (raw !== "") followsReturn = raw.endsWith("\r");
    const nul = text.indexOf("\0");
    if (nul >= 0) {
      const found = "a zero byte: the file is binary, or UTF-16 without a byte order mark";
      throw new EncodingError(line + countLines(text, nul), found);
    }
    if (flaw !== undefined) throw new EncodingError(line + countLines(text, text.indexOf("\uFFFD")), flaw);
    line += countLines(text, text.length);
    if (text !== "") yield text;
  }
}

/**
 * Decodes chunks of bytes to text. The first chunks are buffered until there are enough bytes to detect a byte order
 * mark. With `escapesInvalidBytes`, the whole input is buffered and decoded at the end.
 */
function* decoded(chunks: Iterable<Uint8Array>, { escapesInvalidBytes }: DecodeOptions): Generator<Decoded> {
  const head: Uint8Array[] = [];
  let decode: Decode | undefined;
  for (const chunk of chunks) {
    if (decode !== undefined) yield decode(chunk, false);
    else head.push(Buffer.from(chunk));
    if (decode !== undefined || escapesInvalidBytes === true) continue;
    const bytes = Buffer.concat(head);
    if (bytes.length < MARK_BYTES_MAX) continue;
    decode = decoderOf(encodingOf(bytes));
    yield decode(bytes, false);
  }
  const rest = Buffer.concat(decode === undefined ? head : []);
  if (escapesInvalidBytes === true && encodingOf(rest) === "utf-8") {
    const text = rest.toString("latin1").replace(/[\x80-\xff]+/g, escapeInvalid);
    yield { raw: text.replace(/^\uFEFF/, "") };
  } else yield (decode ?? decoderOf(encodingOf(rest)))(rest, true);
}

/** Node's functions for buffers are several times as fast as a streaming TextDecoder, but need whole characters. */
function utf8Decoder(): Decode {
  let rest = Buffer.alloc(0);
  let isAtStart = true;
  return (chunk, isLast) => {
    const bytes = Buffer.concat([rest, chunk]);
    let end = isLast ? bytes.length : Math.max(0, bytes.length - 3);
    while (end < bytes.length && end + sequenceLength(bytes[end]!) <= bytes.length) end += 1;
    rest = bytes.subarray(end);
    const text = bytes.toString("utf8", 0, end);
    const raw = isAtStart ? text.replace(/^\uFEFF/, "") : text;
    isAtStart &&= end === 0;
    return isUtf8(bytes.subarray(0, end)) ? { raw } : { raw, flaw: "a byte that is not UTF-8" };
  };
}

function decoderOf(encoding: Encoding): Decode {
  if (encoding === "utf-8") return utf8Decoder();
  // Decode each chunk twice. The strict decoder detects invalid bytes, and the lenient decoder marks their position
  // with U+FFFD.
  const lenient = new TextDecoder(encoding);
  const strict = new TextDecoder(encoding, { fatal: true });
  return (bytes, isLast) => {
    const raw = lenient.decode(bytes, { stream: !isLast });
    try {
      strict.decode(bytes, { stream: !isLast });
      return { raw };
    } catch {
      return { raw, flaw: "UTF-16 with half a character" };
    }
  };
}

export function encodingOf(head: Buffer): Encoding {
  const mark = head.toString("hex", 0, MARK_BYTES_MAX);
  if (mark === "fffe0000" || mark === "0000feff") throw new EncodingError(1, "UTF-32");
  if (mark.startsWith("fffe")) return "utf-16le";
  return mark.startsWith("feff") ? "utf-16be" : "utf-8";
}

function sequenceLength(leadByte: number): number {
  if (leadByte < 0xc0) return 1;
  if (leadByte < 0xe0) return 2;
  return leadByte < 0xf0 ? 3 : 4;
}

/** Decodes non-ASCII bytes, given as Latin-1 text, as UTF-8. Each invalid byte becomes the surrogate U+DC00 + byte. */
function escapeInvalid(run: string): string {
  const bytes = Buffer.from(run, "latin1");
  let text = "";
  for (let at = 0; at < bytes.length; ) {
    const sequence = bytes.subarray(at, at + sequenceLength(bytes[at]!));
    const isValid = isUtf8(sequence);
    text += isValid ? sequence.toString("utf8") : String.fromCharCode(0xdc00 + bytes[at]!);
    at += isValid ? sequence.length : 1;
  }
  return text;
}

function countLines(text: string, end: number): number {
  let count = 0;
  for (let at = text.indexOf("\n"); at >= 0 && at < end; at = text.indexOf("\n", at + 1)) count++;
  return count;
}

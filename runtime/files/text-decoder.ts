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
const LONE_SURROGATE = /[\uD800-\uDFFF]/u;

/** Yields the text without its byte order mark, with "\n" for every line ending. Throws EncodingError. */
export function* decodeText(chunks: Iterable<Uint8Array>, options: DecodeOptions = {}): Generator<string> {
  let line = 1;
  let followsReturn = false;
  let isFirst = true;
  for (const { bytes, encoding } of wholeCharacters(chunks, () => line)) {
    const { text: raw, isValid } = decode(bytes, encoding);
    const skipsFirst: boolean = isFirst ? raw.startsWith("\uFEFF") : followsReturn && raw.startsWith("\n");
    const text = raw.slice(skipsFirst ? 1 : 0).replace(/\r\n?/g, "\n");
    isFirst = false;
    followsReturn = raw.endsWith("\r");
    const nul = text.indexOf("\0");
    if (nul >= 0) {
      const found = "a zero byte: the file is binary, or UTF-16 without a byte order mark";
      throw new EncodingError(line + countLines(text, nul), found);
    }
    if (!isValid && !(encoding === "utf-8" && options.escapesInvalidBytes === true)) {
      const at = text.search(LONE_SURROGATE);
      const byte = (text.charCodeAt(at) & 0xff).toString(16);
      const found = encoding === "utf-8" ? `a byte that is not UTF-8 (0x${byte})` : "UTF-16 with half a character";
      throw new EncodingError(line + countLines(text, at), found);
    }
    line += countLines(text, text.length);
    yield text;
  }
}

/** Re-splits the chunks so that none is empty or ends inside a character, except at the end of the file. */
function* wholeCharacters(
  chunks: Iterable<Uint8Array>,
  line: () => number,
): Generator<{ readonly bytes: Buffer; readonly encoding: Encoding }> {
  let encoding: Encoding | undefined;
  let rest = Buffer.alloc(0);
  for (const chunk of chunks) {
    rest = Buffer.concat([rest, chunk]);
    if (encoding === undefined && rest.length < MARK_BYTES_MAX) continue;
    encoding ??= encodingOf(rest);
    const length = encoding === "utf-8" ? wholeUtf8Length(rest) : wholeUtf16Length(rest, encoding);
    if (length > 0) yield { bytes: rest.subarray(0, length), encoding };
    rest = rest.subarray(length);
  }
  encoding ??= encodingOf(rest);
  const isCut = encoding !== "utf-8" && rest.length % 2 === 1;
  if (isCut) throw new EncodingError(line(), "UTF-16 with half a character");
  if (rest.length > 0) yield { bytes: rest, encoding };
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

function wholeUtf8Length(bytes: Buffer): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++)
    if (sequenceLength(bytes[bytes.length - back]!) > back) return bytes.length - back;
  return bytes.length;
}

function wholeUtf16Length(bytes: Buffer, encoding: Encoding): number {
  const even = bytes.length - (bytes.length % 2);
  const highByte = bytes[encoding === "utf-16le" ? even - 1 : even - 2] ?? 0;
  const endsInLeadSurrogate = (highByte & 0xfc) === 0xd8;
  return endsInLeadSurrogate ? even - 2 : even;
}

/** Decodes bytes. The returned text has a lone surrogate wherever the bytes are invalid. */
function decode(bytes: Buffer, encoding: Encoding): { readonly text: string; readonly isValid: boolean } {
  if (encoding !== "utf-8") {
    const text = (encoding === "utf-16le" ? bytes : Buffer.from(bytes).swap16()).toString("utf16le");
    return { text, isValid: !LONE_SURROGATE.test(text) };
  }
  if (isUtf8(bytes)) return { text: bytes.toString("utf8"), isValid: true };
  const text = bytes.toString("latin1").replace(/[\x80-\xff]+/g, (run) => escapeInvalid(Buffer.from(run, "latin1")));
  return { text, isValid: false };
}

function escapeInvalid(bytes: Buffer): string {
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

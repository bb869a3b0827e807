/** Formats a message of an unknown protocol as one line for the trace. */
import { withEnds, withShortLists } from "../../sim/short-text.ts";

const TEXT_MAX = 2_000;
const NAME = /^[\w .:/-]{1,40}$/;

/**
 * Decodes bytes as text. Returns null unless they are UTF-8 without control characters other than tabs and line breaks.
 */
export function plainText(bytes: Uint8Array): string | null {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
  return /[^\P{Cc}\t\r\n]|\ufffd/u.test(text) ? null : text;
}

/**
 * Summarises a message in one line. Text is shortened, and binary data is shown by its size and readable words: "<41
 * bytes: items e23>".
 */
export function messageText(bytes: Uint8Array): string {
  const text = plainText(bytes);
  if (text !== null) return shortLine(text);
  const runs = String.fromCharCode(...bytes.subarray(0, TEXT_MAX)).match(/[ -~]{2,}/g) ?? [];
  const words = runs.filter((run) => /[a-z][a-z\d]|[A-Z\d]{3}/.test(run)).join(" ");
  return `<${bytes.length} bytes${words === "" ? "" : `: ${shortLine(words)}`}>`;
}

/**
 * Derives a name for a JSON message from its field `type`, or from that of a directly nested object such as `body`.
 * Undefined if there is none.
 */
export function messageName(text: string): string | undefined {
  if (!text.includes('"type"')) return undefined;
  try {
    const message: object = JSON.parse(text.slice(text.search(/[{[]/)));
    const types = [message, ...Object.values(message)].map((each): unknown => each?.type);
    return types.filter((type) => typeof type === "string").find((type) => NAME.test(type));
  } catch {
    return undefined;
  }
}

/** Returns the one-line text and the name of a text message, in the form that `Codec.describe` returns. */
export function describeText(text: string): { readonly text: string; readonly name: string | undefined } {
  return { text: shortLine(text), name: messageName(text) };
}

function shortLine(text: string): string {
  const line = text.replace(/\s+/g, " ").trim();
  return withEnds(withShortLists(line, TEXT_MAX), TEXT_MAX);
}

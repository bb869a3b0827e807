/** What a program sent without a known protocol, as one line for the trace. */
import { withEnds, withShortLists } from "../../sim/short-text.ts";

const TEXT_MAX = 2_000;
const NAME = /^[\w .:/-]{1,40}$/;

/** Null unless the bytes are UTF-8 without control characters. */
export function plainText(bytes: Uint8Array): string | null {
  const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString();
  return /[^\P{Cc}\t\r\n]|\ufffd/u.test(text) ? null : text;
}

/** Text as it is, and other bytes by their size and the words in them: "<41 bytes: items e23>". */
export function messageText(bytes: Uint8Array): string {
  const text = plainText(bytes);
  if (text !== null) return shortLine(text);
  const runs = String.fromCharCode(...bytes.subarray(0, TEXT_MAX)).match(/[ -~]{2,}/g) ?? [];
  const words = runs.filter((run) => /[a-z][a-z\d]|[A-Z\d]{3}/.test(run)).join(" ");
  return `<${bytes.length} bytes${words === "" ? "" : `: ${shortLine(words)}`}>`;
}

/** The field `type` of a JSON object, or of an object in it, such as `body`. */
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

/** For `Codec.describe`. */
export function describeText(text: string): { readonly text: string; readonly name: string | undefined } {
  return { text: shortLine(text), name: messageName(text) };
}

function shortLine(text: string): string {
  const line = text.replace(/\s+/g, " ").trim();
  return withEnds(withShortLists(line, TEXT_MAX), TEXT_MAX);
}

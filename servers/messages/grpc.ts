/**
 * Decodes gRPC calls into texts for the trace, such as `Put {key:"a", value:"b"}` and `Put reply {revision:5}`. Field
 * names are known only for etcd's messages.
 */
import { messageText, plainText } from "../../runtime/text/message-text.ts";
import { ENUMS, isEnum, isMessage, layoutOf } from "../../systems/etcd/messages.ts";
import { LENGTH, VARINT, WireReader } from "../../systems/etcd/wire.ts";
import { DecodeError } from "../../systems/kit/decode-error.ts";
import type { Message, Parser } from "../kit/reader.ts";
import { headerDecoder } from "./hpack.ts";

export const PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

const DATA = 0;
const HEADERS = 1;
const RESET = 3;
const GO_AWAY = 7;
const CONTINUATION = 9;
const END_HEADERS = 4;
const PADDED = 8;
const PRIORITY = 32;
const DEPTH_MAX = 8;
const ETCD = /^\/(?:etcdserver|v3lock|v3election)pb\./;

export function grpc(): { readonly request: Parser<Message>; readonly response: Parser<Message> } {
  const paths = new Map<number, string>();
  return { request: frames(paths, true), response: frames(paths, false) };
}

function frames(paths: Map<number, string>, isClient: boolean): Parser<Message> {
  const headersOf = headerDecoder();
  /** For each HTTP/2 stream, the bytes received so far of its next, incomplete message. */
  const unread = new Map<number, Buffer>();
  let block: Buffer = Buffer.alloc(0);
  let hasBegun = !isClient;
  return (bytes) => {
    if (!hasBegun) {
      hasBegun = true;
      return { length: PREFACE.length };
    }
    if (bytes.length < 9 || bytes.length < 9 + bytes.readUIntBE(0, 3)) return undefined;
    const length = 9 + bytes.readUIntBE(0, 3);
    const type = bytes[3]!;
    const flags = bytes[4]!;
    const stream = bytes.readUInt32BE(5);
    const isPadded = type <= HEADERS && (flags & PADDED) !== 0;
    const payload = isPadded ? bytes.subarray(10, length - bytes.readUInt8(9)) : bytes.subarray(9, length);
    const path = paths.get(stream) ?? "";
    const method = path.slice(path.lastIndexOf("/") + 1);
    const message = (text: string) => ({
      length,
      value: { text: `${method}${isClient ? " " : " reply "}${text}`, isMessage: true, stream },
    });
    if (type === GO_AWAY) return { length, value: { text: "<go away>", isMessage: true } };
    if (type === RESET && payload.readUInt32BE() !== 0) return message("cancelled");
    if (type === HEADERS || type === CONTINUATION) {
      block = Buffer.concat([block, payload.subarray(type === HEADERS && flags & PRIORITY ? 5 : 0)]);
      if ((flags & END_HEADERS) === 0) return { length };
      const headers = headersOf(block);
      block = Buffer.alloc(0);
      if (headers.has(":path")) paths.set(stream, headers.get(":path")!);
      const status = headers.get("grpc-status") ?? "0";
      if (status !== "0") return message(`error ${status}: ${unescape(headers.get("grpc-message") ?? "")}`);
    }
    if (type !== DATA) return { length };
    let rest = Buffer.concat([unread.get(stream) ?? Buffer.alloc(0), payload]);
    const texts: string[] = [];
    const schema = ETCD.test(path)
      ? `${method.replace("Compact", "Compaction")}${isClient ? "Request" : "Response"}`
      : "";
    for (; rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1); rest = rest.subarray(5 + rest.readUInt32BE(1)))
      texts.push(valueText(rest.toString("latin1", 5, 5 + rest.readUInt32BE(1)), schema || "message", 0));
    // A gRPC message starts with a compression flag of 0 or 1. Anything else is other HTTP/2 data, which is shown as it
    // is.
    if (rest[0]! > 1) texts.push(messageText(rest));
    else unread.set(stream, rest);
    return texts.length === 0 ? { length } : message(texts.join(" "));
  };
}

/**
 * Formats a length-delimited protobuf value. If its type is unknown (""), it is shown as text if possible, and
 * otherwise as a nested message.
 */
function valueText(value: string, type: string, depth: number): string {
  const bytes = Buffer.from(value, "latin1");
  const isBytes = type === "bytes" || type === "string" || depth === DEPTH_MAX;
  const text = isBytes || type === "" ? plainText(bytes) : null;
  if (text !== null && (isBytes || !text.startsWith("\n"))) return JSON.stringify(text);
  try {
    return isBytes ? messageText(bytes) : `{${fieldTexts(new WireReader(value), type, depth).join(", ")}}`;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return messageText(bytes);
  }
}

function fieldTexts(reader: WireReader, message: string, depth: number): string[] {
  const texts: string[] = [];
  while (reader.hasMore) {
    const tag = Number(reader.integer("tag"));
    const { name = String(tag >> 3), type = "" } = (isMessage(message) && layoutOf(message).byNumber[tag >> 3]) || {};
    if (tag % 8 === VARINT) {
      const value = reader.integer(name);
      texts.push(`${name}:${isEnum(type) ? ENUMS[type][Number(value)] : value}`);
    } else if (tag % 8 === LENGTH) {
      const text = valueText(reader.bytes(name), type, depth + 1);
      // Show only the revision of etcd's response header, because its other fields are the same in every response.
      texts.push(...(type === "ResponseHeader" ? (text.match(/revision:\d+/) ?? []) : [`${name}:${text}`]));
    } else reader.skip(tag % 8);
  }
  return texts;
}

/** Decodes WebSocket messages (RFC 6455): unmasks frames, joins fragments, and decompresses payloads (RFC 7692). */
import { constants, inflateRawSync } from "node:zlib";
import { messageText } from "../../runtime/text/message-text.ts";
import type { Message, Parser, Protocol } from "../kit/reader.ts";

const CLOSE = 8;
const PING = 9;
const PONG = 10;
/** Maximum decompressed size of a message. A larger message is shown only by its compressed size. */
const INFLATED_BYTES_MAX = 1 << 20;
const WINDOW_BYTES = 1 << 15;

/** Wraps the HTTP parsers of a connection so that they switch to WebSocket frames after a 101 response. */
export function upgradable(http: Protocol): { readonly request: Parser<Message>; readonly response: Parser<Message> } {
  let isUpgraded = false;
  const sent = frames();
  const received = frames();
  return {
    request: (bytes) => (isUpgraded ? sent : http.request)(bytes),
    response: (bytes) => {
      if (isUpgraded) return received(bytes);
      const found = http.response(bytes);
      isUpgraded = typeof found?.value === "object" && found.value.text.startsWith("101 ");
      return found;
    },
  };
}

function frames(): Parser<Message> {
  let fragments: Uint8Array[] = [];
  let isCompressed = false;
  const inflate = inflater();
  return (bytes) => {
    if (bytes.length < 2) return undefined;
    const opcode = bytes[0]! & 15;
    const size = bytes[1]! & 127;
    const isMasked = bytes[1]! > 127;
    if (bytes[0]! & 0x30 || (opcode & 7) > 2) throw new RangeError("no WebSocket frame");
    const start = (size === 127 ? 10 : size === 126 ? 4 : 2) + (isMasked ? 4 : 0);
    if (bytes.length < start) return undefined;
    const length =
      start + (size === 127 ? Number(bytes.readBigUInt64BE(2)) : size === 126 ? bytes.readUInt16BE(2) : size);
    if (bytes.length < length) return undefined;
    const payload = Buffer.from(bytes.subarray(start, length));
    if (isMasked) for (let i = 0; i < payload.length; i++) payload[i]! ^= bytes[start - 4 + (i % 4)]!;
    const message = (text: string) => ({ length, value: { text, isMessage: true } });
    if (opcode === PING || opcode === PONG) return message(opcode === PING ? "<ping>" : "<pong>");
    if (opcode === CLOSE)
      return message(
        `${["<close", payload.length < 2 ? "" : payload.readUInt16BE(), payload.subarray(2)].join(" ").trim()}>`,
      );
    if (opcode !== 0) [fragments, isCompressed] = [[], (bytes[0]! & 0x40) !== 0];
    fragments.push(payload);
    if (bytes[0]! < 128) return { length, value: "part" };
    const whole = Buffer.concat(fragments);
    return message(isCompressed ? inflate(whole) : messageText(whole));
  };
}

/**
 * Returns a function that decompresses the messages of one direction. It keeps the end of the earlier messages as a
 * dictionary, which is harmless if context takeover is off.
 */
function inflater(): (payload: Buffer) => string {
  let dictionary = Buffer.alloc(0);
  return (payload) => {
    try {
      const options = { dictionary, finishFlush: constants.Z_SYNC_FLUSH, maxOutputLength: INFLATED_BYTES_MAX };
      const bytes = inflateRawSync(payload, options);
      dictionary = Buffer.concat([dictionary, bytes]).subarray(-WINDOW_BYTES);
      return messageText(bytes);
    } catch {
      // Clear the dictionary, so that a later back-reference to this undecoded message fails instead of reading older
      // data.
      dictionary = Buffer.alloc(0);
      return `<${payload.length} compressed bytes>`;
    }
  };
}

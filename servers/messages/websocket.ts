/** The messages of a WebSocket (RFC 6455), unmasked and joined. */
import { messageText } from "../../runtime/message-text.ts";
import type { Message, Parser, Protocol } from "../kit/reader.ts";

const [CLOSE, PING, PONG] = [8, 9, 10];

/** The parsers of HTTP, which read frames after the response 101. */
export function upgradable(http: Protocol): { readonly request: Parser<Message>; readonly response: Parser<Message> } {
  let isUpgraded = false;
  const [sent, received] = [frames(), frames()];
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
  return (bytes) => {
    if (bytes.length < 2) return undefined;
    const [opcode, size, isMasked] = [bytes[0]! & 15, bytes[1]! & 127, bytes[1]! > 127];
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
    return message(isCompressed ? `<${whole.length} compressed bytes>` : messageText(whole));
  };
}

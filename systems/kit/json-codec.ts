/** A message codec that favours simplicity over size: JSON with a CRC-32, so that damaged datagrams are dropped. */
import type { Codec } from "../../sim/host.ts";
import { ByteWriter } from "./bytes.ts";
import { CHECKSUM_BYTES, openChecksum, sealChecksum } from "./checksum.ts";
import { utf8Length } from "./text.ts";

/**
 * Lets the simulator copy a message through its JSON text, without encoding bytes or computing a checksum
 * (sim/net/snapshot.ts).
 */
const shortcut = {
  freeze: (message: unknown): string => JSON.stringify(message),
  sizeOf: (text: string): number => CHECKSUM_BYTES + utf8Length(text),
  thaw: (text: string): unknown => JSON.parse(text),
};

/**
 * A codec that encodes messages as JSON and takes their type from the `type` field. `decode` throws on invalid input.
 */
export function jsonCodec<M extends { readonly type: string }>(): Codec<M> {
  const encoder = new TextEncoder();
  const decoder = new TextDecoder("utf-8", { fatal: true });
  const codec: Codec<M> = {
    // JavaScript callers may omit the `type` field.
    typeOf: (message) => (typeof message?.type === "string" ? message.type : "message"),
    sizeOf: (message) => CHECKSUM_BYTES + utf8Length(JSON.stringify(message)),
    encode: (message) => {
      const body = encoder.encode(JSON.stringify(message));
      const writer = new ByteWriter(CHECKSUM_BYTES + body.length);
      writer.skip(CHECKSUM_BYTES);
      writer.raw(body);
      return sealChecksum(writer.finish());
    },
    decode: (bytes) => {
      const reader = openChecksum(bytes);
      return JSON.parse(decoder.decode(reader.raw(reader.remaining))) as M;
    },
  };
  for (const method of [codec.encode, codec.decode]) Object.assign(method, { shortcut });
  return codec;
}

/**
 * Checks the message codecs, which most built-in runs would not use because they pass messages by reference. It encodes
 * a sample of the messages that a node sends, and decodes them both intact and with one wrong byte under a valid
 * checksum.
 */
import { compare } from "../../checkers/differences.ts";
import { differenceOf, matches } from "../../checkers/membership/protocol/values.ts";
import type { Codec, Host } from "../../sim/host.ts";
import { CHECKSUM_BYTES, sealChecksum } from "../../systems/kit/checksum.ts";
import { DecodeError } from "../../systems/kit/decode-error.ts";

const PROPERTY = "membership-codec";

/**
 * Returns a function to call with each sent message. It checks the codec on the 1st, 4th, 16th, … message of each type,
 * and uses no random numbers.
 */
export function codecChecker<M>(host: Host, codec: Codec<M>): (message: M) => void {
  const counts = new Map<string, { count: number; next: number }>();
  return (message) => {
    const type = codec.typeOf(message);
    let sample = counts.get(type);
    if (sample === undefined) counts.set(type, (sample = { count: 0, next: 1 }));
    if (++sample.count < sample.next) return;
    const fault = codecFault(codec, message, sample.next === 1 ? host.clock.monotonicUs() : null);
    sample.next *= 4;
    host.always(fault === null, PROPERTY, () => {
      const { differences } = compare({
        differences: [
          { ...differenceOf(type, message, codec.decode(codec.encode(message))), sides: ["as sent", "as decoded"] },
        ],
      });
      return { type, fault, differences: differences.map(({ text }) => text) };
    });
  };
}

/**
 * Describes a defect of the codec, or returns null. `damage` selects a byte to corrupt and its new value; null skips
 * the corruption test.
 */
export function codecFault<M>(codec: Codec<M>, message: M, damage: number | null): string | null {
  const bytes = codec.encode(message);
  const { kind, type = kind } = message as { readonly kind?: string; readonly type?: string };
  if (!codec.typeOf(message).endsWith(`${type}`)) return "typeOf does not name the message";
  if ((codec.sizeOf?.(message) ?? bytes.length) !== bytes.length) return "sizeOf differs from the encoded length";
  const decoded = codec.decode(bytes);
  if (!matches(message, decoded) || !equalBytes(codec.encode(decoded), bytes)) return "decoding changes the message";
  if (damage === null) return null;
  const wrong = bytes.slice();
  const length = bytes.length - CHECKSUM_BYTES;
  const at = CHECKSUM_BYTES + (damage % length);
  wrong[at] = wrong[at]! ^ (1 + (Math.floor(damage / length) % 15)); // `at` is within the message
  sealChecksum(wrong);
  try {
    return equalBytes(codec.encode(codec.decode(wrong)), wrong) ? null : `byte ${at} may be wrong unnoticed`;
  } catch (error) {
    return error instanceof DecodeError ? null : `a wrong byte ${at} causes ${error}`;
  }
}

function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}

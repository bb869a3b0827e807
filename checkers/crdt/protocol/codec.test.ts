import { expect, it } from "vitest";
import { CodecMonitor, type FramedCodec } from "./codec.ts";

function reject(message: string): never {
  throw new RangeError(message);
}

/** Two bytes, without a frame. */
const strict: FramedCodec = {
  encode: ({ boot, of }) => Uint8Array.of(boot, of),
  decode: (bytes) => (bytes.length === 2 ? { type: "ack", boot: bytes[0]!, of: bytes[1]! } : reject("not two bytes")),
  seal: (payload) => payload,
  unseal: (bytes) => bytes,
};

function found(decode: FramedCodec["decode"]): string | undefined {
  const monitor = new CodecMonitor(true);
  for (const boot of [1, 2]) monitor.sent({ ...strict, decode }, { type: "ack", boot, of: 1 });
  return monitor.violations[0]?.message;
}

it("accepts a decoder that returns what was sent and rejects all else", () => {
  expect(found(strict.decode)).toBeUndefined();
});

it("rejects a decoder that loses a field, is lenient, or fails without a reason", () => {
  expect(found((bytes) => ({ ...strict.decode(bytes), of: 0 }))).toMatch(/returns another message/);
  expect(found((bytes) => strict.decode(bytes.subarray(0, 2)))).toMatch(/accepts a byte after the frame/);
  expect(found((bytes) => ({ ...strict.decode(bytes), of: 1 }))).toMatch(/accepts the value 0 at byte 1/);
  expect(found((bytes) => (bytes.length === 2 ? strict.decode(bytes) : reject("")))).toMatch(/without saying/);
});

/** Frames against what a power loss leaves of them, and against streams that are cut anywhere. */
import fc from "fast-check";
import { expect, it, vi } from "vitest";
import { concatenate } from "./bytes.ts";
import { DecodeError } from "./decode-error.ts";
import { frame, readFrames, STREAM_FRAME_BYTES_MAX, StreamFrames, sealedFrame, streamFrame } from "./frame.ts";
import { ReusedBuffer } from "./reused-buffer.ts";
import { seal } from "./sealed.ts";
import { BLOB } from "./shape.ts";

it("zeros behind a frame are a torn end, not frames without payload", () => {
  const whole = frame(Uint8Array.of(1, 2, 3));
  const bytes = new Uint8Array(whole.length + 24);
  bytes.set(whole);
  expect(readFrames(bytes)).toEqual({ payloads: [Uint8Array.of(1, 2, 3)], isWhole: false });
});

it("a frame without payload is still a frame", () => {
  expect(readFrames(frame(new Uint8Array(0)))).toEqual({ payloads: [new Uint8Array(0)], isWhole: true });
});

it("frames come back whole and in order, however the stream is cut", () => {
  const payloads = fc.array(fc.uint8Array({ maxLength: 20 }), { maxLength: 6 });
  fc.assert(
    fc.property(payloads, fc.array(fc.nat(30), { maxLength: 40 }), (sent, cuts) => {
      const stream = Uint8Array.from(sent.flatMap((payload) => [...streamFrame(payload)]));
      const reader = new StreamFrames();
      const received: Uint8Array[] = [];
      let at = 0;
      for (const cut of [...cuts, stream.length]) {
        received.push(...reader.push(stream.subarray(at, Math.min(at + cut, stream.length))));
        at = Math.min(at + cut, stream.length);
      }
      expect(received.map((bytes) => [...bytes])).toEqual(sent.map((bytes) => [...bytes]));
    }),
    { numRuns: 300 },
  );
});

it("a sealed frame is the frame of the sealed value", () => {
  const isEqual = (value: Uint8Array) => void expect(sealedFrame(BLOB, value)).toEqual(streamFrame(seal(BLOB, value)));
  fc.assert(fc.property(fc.uint8Array({ maxLength: 1_000, size: "max" }), isEqual), { numRuns: 30 });
});

it("a length beyond the limit is refused before anything is kept for it", () => {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, STREAM_FRAME_BYTES_MAX + 1);
  expect(() => new StreamFrames().push(bytes)).toThrow(DecodeError);
});

it("the parts of a large frame are copied once", () => {
  const [stream, reader] = [streamFrame(new Uint8Array(100_000)), new StreamFrames()];
  const set = vi.spyOn(Uint8Array.prototype, "set");
  for (let at = 0; at < stream.length; at += 1_000) reader.push(stream.subarray(at, at + 1_000));
  const copied = set.mock.calls.reduce((sum, [part]) => sum + part.length, 0);
  set.mockRestore();
  expect(copied).toBe(100_000);
});

it("frames in a reused buffer equal new ones, whichever sizes follow each other", () => {
  const buffer = new ReusedBuffer();
  for (const length of [20_000, 10, 50_000, 17_000, 50_000]) {
    const bytes = new Uint8Array(length).fill(length % 251);
    expect(Buffer.compare(sealedFrame(BLOB, bytes, buffer), sealedFrame(BLOB, bytes))).toBe(0);
  }
});

it("streams that share a reused buffer return their frames, however they are cut and interleaved", () => {
  const lengths = fc.array(fc.oneof(fc.nat(100), fc.integer({ min: 16_000, max: 40_000 })), { maxLength: 6 });
  const reads = fc.array(fc.tuple(fc.nat(2), fc.integer({ min: 0, max: 50_000 })), { maxLength: 30, size: "max" });
  fc.assert(
    fc.property(fc.tuple(lengths, lengths, lengths), reads, (sent, steps) => {
      const buffer = new ReusedBuffer();
      const streams = sent.map((each, id) => {
        const payloads = each.map((length, i) => new Uint8Array(length).fill(10 * id + i + 1));
        const reader = new StreamFrames(STREAM_FRAME_BYTES_MAX, buffer);
        return { payloads, reader, unread: concatenate(payloads.map(streamFrame)) };
      });
      for (const [id, count] of [...steps, ...streams.map((_, id) => [id, Infinity])]) {
        const stream = streams[id];
        const bytes = stream.unread.slice(0, count);
        stream.unread = stream.unread.subarray(count);
        for (const payload of stream.reader.push(bytes))
          expect(Buffer.compare(payload, stream.payloads.shift())).toBe(0);
        bytes.fill(0xff);
      }
      expect(streams.flatMap(({ payloads }) => payloads)).toEqual([]);
    }),
  );
});

it("with a reused buffer, a whole frame is not copied, and frames in parts share their memory", () => {
  const [stream, reader] = [streamFrame(new Uint8Array(20_000)), new StreamFrames(undefined, new ReusedBuffer())];
  expect(reader.push(stream)[0].buffer === stream.buffer).toBe(true);
  const inParts = () => [stream.subarray(0, 9), stream.subarray(9)].flatMap((part) => reader.push(part))[0];
  expect(new Set([inParts().buffer, inParts().buffer]).size).toBe(1);
});

it("a reused buffer keeps at most 8 MiB", () => {
  const buffer = new ReusedBuffer();
  const borrowAll = () => Array.from({ length: 10 }, () => buffer.borrow(1 << 20));
  const first = borrowAll();
  for (const bytes of first) buffer.giveBack(bytes);
  expect(new Set([...first, ...borrowAll()].map((bytes) => bytes.buffer)).size).toBe(12);
});

import { expect, test } from "vitest";
import { DecodeError } from "../../kit/decode-error.ts";
import { encodeFields, Fields, RECORD, WalReader, WalWriter } from "./etcd-wal.ts";

/** Every length of padding, and records that span sectors. */
const RECORDS = Array.from({ length: 24 }, (_, i) => ({ type: RECORD.entry, data: "\xffa".repeat(700).slice(i * 57) }));

function logOf(): { frames: Buffer[]; file: Buffer } {
  const writer = new WalWriter();
  const frames = RECORDS.map((record) => writer.frame(record));
  return { frames, file: Buffer.concat([...frames, Buffer.alloc(2_048)]) };
}

const read = (file: Buffer, isLast = true) => [...new WalReader().records(file, isLast)];

test("a frame has the CRC-32C of its data", () => {
  const frame = new WalWriter().frame({ type: RECORD.entry, data: "123456789" });
  expect(new Fields(frame.toString("latin1", 8, 8 + frame[0]!)).number(2)).toBe(0xe3069283);
});

test("a write that stops at any sector leaves the records before it", () => {
  const { frames, file } = logOf();
  expect(read(file)).toEqual(RECORDS);
  for (let cut = 512; cut < file.length; cut += 512) {
    const whole = RECORDS.filter((_, i) => Buffer.concat(frames.slice(0, i + 1)).length <= cut);
    expect(read(Buffer.from(file).fill(0, cut))).toEqual(whole);
    expect(read(file.subarray(0, cut))).toEqual(whole);
  }
  expect(() => read(Buffer.from(file).fill(0, 512), false)).toThrow(DecodeError);
});

test("a changed byte in any record is damage", () => {
  const { frames, file } = logOf();
  let start = 0;
  for (const { length } of frames) {
    const damaged = Buffer.from(file);
    damaged[start + 30] ^= 1;
    expect(() => read(damaged)).toThrow(DecodeError);
    start += length;
  }
});

test("a damaged length in the middle does not pass for the end of the log", () => {
  const { frames, file } = logOf();
  for (const byte of [1, 2, 4]) {
    const damaged = Buffer.from(file);
    damaged[frames[0]!.length + byte] ^= 0x40;
    expect(() => read(damaged)).toThrow(DecodeError);
  }
});

test("ids keep all 64 bits", () => {
  expect(new Fields(encodeFields(0, 0xffff_ffff_ffff_fffen)).ids(2)).toEqual([0xffff_ffff_ffff_fffen]);
});

import { expect, test } from "vitest";
import { Random } from "../../../sim/random.ts";
import { concatenate } from "../../kit/bytes.ts";
import { LimitError, SqlError } from "../errors.ts";
import { message } from "./client.fixture.ts";
import { Message, MessageReader } from "./input.ts";

const BYTES_MAX = 40;

function contentOf(taken: Message): string {
  try {
    return taken.type + String.fromCharCode(...taken.rest());
  } catch (error) {
    expect(error).toBeInstanceOf(LimitError);
    return `${taken.type} too large`;
  }
}

test("messages come out whole however the stream is cut, and large ones are not kept", () => {
  const random = new Random("reader", "reader");
  for (let round = 0; round < 300; round++) {
    const sent = Array.from({ length: 8 }, () => ({
      type: random.pick([..."QPBS"]),
      body: Array.from({ length: random.pick([0, 3, BYTES_MAX, BYTES_MAX + 1, 200]) }, () => random.below(10)).join(""),
    }));
    const stream = concatenate(sent.map(({ type, body }) => message(type, (output) => output.raw(body))));
    const [reader, received, chunkMax] = [new MessageReader(), [] as string[], random.pick([1, 7, 300])];
    for (let at = 0; at < stream.length; ) {
      reader.push(stream.subarray(at, (at += random.between(1, chunkMax))));
      if (at < stream.length && random.chance(300_000)) continue;
      for (let taken: Message | null; (taken = reader.take(true, BYTES_MAX)); ) received.push(contentOf(taken));
      if (reader.unread >= BYTES_MAX + 5) expect.fail(`${reader.unread} bytes are kept.`);
    }
    expect(received).toEqual(
      sent.map(({ type, body }) => (body.length > BYTES_MAX ? `${type} too large` : type + body)),
    );
    expect(reader.unread).toBe(0);
  }
});

test("any sequence of reads on random bytes ends with a protocol or an encoding error", () => {
  const random = new Random("fields", "fields");
  const codes = new Set<unknown>();
  for (let round = 0; round < 1_000; round++) {
    const bytes = new Uint8Array(random.below(24)).map(() => random.pick([0, 0, 0, 1, 2, 65, 128, 255]));
    const fields = new Message("B", bytes);
    const reads = [
      () => fields.text(),
      () => fields.value(),
      () => fields.list(() => fields.i32()),
      () => fields.u16(),
    ];
    try {
      for (let i = 0; i <= bytes.length; i++) random.pick(reads)();
      codes.add("none");
    } catch (error) {
      codes.add(error instanceof SqlError ? error.code : error);
    }
  }
  expect(codes).toEqual(new Set(["08P01", "22021"]));
});

test.each([3, -1, BYTES_MAX + 5])("a start-up packet of length %i is a protocol error", (length) => {
  const reader = new MessageReader();
  reader.push(message("", (output) => output.i32(length)).subarray(4));
  expect(() => reader.take(false, BYTES_MAX)).toThrow("invalid message length");
});

/** Nodes of different releases talk to each other, so the snapshot of this test may only gain lines. */
import { expect, test } from "vitest";
import { WIRE_SAMPLES } from "./wire-samples.ts";

test.each(Object.keys(WIRE_SAMPLES))("the encoding of %s is the released one", (name) => {
  const [codec, messages] = WIRE_SAMPLES[name];
  const encoded = messages.map((message) => codec.encode(message));
  expect(encoded.map((bytes) => codec.decode(bytes))).toEqual(messages);
  expect(encoded.map((bytes) => Buffer.from(bytes).toString("hex")).join("\n")).toMatchSnapshot();
});

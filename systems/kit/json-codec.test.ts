import { expect, test } from "vitest";
import { jsonCodec } from "./json-codec.ts";

test("a message without a type gets one for traces, and arrives unchanged", () => {
  const codec = jsonCodec();
  const messages = [{ type: "ping" }, { kind: 1 }, { type: 2 }, null];
  expect(messages.map(codec.typeOf)).toEqual(["ping", "message", "message", "message"]);
  expect(messages.map(codec.encode).map(codec.decode)).toEqual(messages);
});

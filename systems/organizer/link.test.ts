import { expect, test } from "vitest";
import type { Connection } from "../../sim/host.ts";
import { streamFrame } from "../kit/frame.ts";
import { seal, withVersion } from "../kit/sealed.ts";
import { UINT } from "../kit/shape.ts";
import { device } from "./devices.fixture.ts";
import { Link, type LinkHost, MESSAGE, type Message } from "./link.ts";

const HOST = {
  timers: { after: () => ({ cancel: () => {} }) },
  mark: () => {},
  sometimes: () => {},
} as unknown as LinkHost;
const framed = (message: Message): Uint8Array => streamFrame(seal(MESSAGE, message));
const HELLO = framed({ kind: "hello", have: [] });
const BATCH = framed({ kind: "batch", changes: [], isLast: true });

test.each([
  ["another protocol", [new TextEncoder().encode("GET / HTTP/1.1\r\n")], "is too long"],
  ["a flipped bit", [HELLO.map((byte, i) => (i === 9 ? byte ^ 1 : byte))], "checksum"],
  ["a newer version", [streamFrame(seal(withVersion(2, UINT), 0))], "version 2"],
  ["a batch before the hello", [BATCH], "out of order"],
  ["a second hello", [HELLO, HELLO], "out of order"],
  ["a batch before the last is saved", [HELLO, BATCH, BATCH], "out of order"],
  ["a malformed change", [HELLO, framed({ kind: "batch", changes: [Uint8Array.of(1)], isLast: true })], "invalid"],
])("%s ends the link and changes nothing", async (_, chunks, reason) => {
  const { log } = (await device("a")).notebook;
  const ends: string[] = [];
  const connection = { write: () => true, close: () => ends.push("closed") } as unknown as Connection;
  const options = { pingUs: 1, batchBytes: 1, onProgress: () => {}, onEnd: (why: string) => void ends.push(why) };
  const { handlers } = new Link(HOST, log, connection, options);
  for (const chunk of chunks) handlers.onData(chunk);
  expect(ends).toEqual(["closed", expect.stringContaining(reason)]);
  expect(log.entries).toEqual([]);
});

import { expect, test } from "vitest";
import { guest } from "../guest.ts";
import { simulate } from "../run.fixture.ts";

const linesOf = async (name: string): Promise<readonly string[]> =>
  (await simulate({ n1: guest(`../fixtures/${name}.mjs`) }, (control) => control.run(5_000_000))).lines;

test("datagrams reach a socket of the same host, with the address of the sender", async () => {
  expect(await linesOf("datagrams")).toEqual(["hello, 127.0.0.1 53", "closed"]);
});

test("compression without threads gives what Node gives", async () => {
  expect(await linesOf("compression")).toEqual(["true 6000", "brotli", "stream", "Z_DATA_ERROR"]);
});

test("a server ends a request that takes too long by the clock of its host", async () => {
  expect(await linesOf("slow-request")).toEqual(["in time", "HTTP/1.1 408 Request Timeout 5"]);
});

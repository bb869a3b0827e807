import { once } from "node:events";
import * as net from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { command, Refused } from "./connection.ts";

/** Sends one command to a server that replies with these bytes and closes the connection. */
async function replied(text: string): Promise<unknown> {
  const server = net.createServer((socket) => socket.on("error", () => undefined).once("data", () => socket.end(text)));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return await command("127.0.0.1", (server.address() as net.AddressInfo).port, ["ROLE"], 20_000_000).catch(
    (error) => error,
  );
}

const NESTED = "*4\r\n$4\r\na\r\nb\r\n:7\r\n*1\r\n+OK\r\n$-1\r\n";

test("nested replies are parsed", async () => {
  expect(await replied(NESTED)).toEqual(["a\r\nb", 7, ["OK"], null]);
});

test("an error reply is a refusal", async () => {
  expect(await replied("-READONLY replica\r\n")).toBeInstanceOf(Refused);
});

test("a reply that is cut short anywhere leaves the outcome unknown", async () => {
  for (let length = 0; length < NESTED.length; length++) {
    const outcome = await replied(NESTED.slice(0, length));
    expect(outcome).toBeInstanceOf(Error);
    expect(outcome).not.toBeInstanceOf(Refused);
  }
});

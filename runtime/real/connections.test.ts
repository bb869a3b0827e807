import { once } from "node:events";
import { connect, createServer } from "node:net";
import { expect, test, vi } from "vitest";
import { RealConnection } from "./connections.ts";

test.each(["end", "reset", "close"])("later writes of one iteration share a call, and precede %s", async (ending) => {
  const server = createServer((peer) => peer.on("error", () => {}).resume()).listen(0, "127.0.0.1");
  await once(server, "listening");
  const socket = connect(server.address().port, "127.0.0.1");
  await once(socket, "connect");
  const calls = [];
  const record = (method, textOf) => {
    const original = socket[method].bind(socket);
    vi.spyOn(socket, method).mockImplementation((data, ...rest) => {
      calls.push(textOf(data));
      return original(data, ...rest);
    });
  };
  record("_write", String);
  record("_writev", (chunks) => chunks.map(({ chunk }) => chunk).join(""));
  const connection = new RealConnection({ isAlive: true }, socket, null, null);
  for (const text of "abc") setImmediate(() => connection.write(Buffer.from(text)));
  setImmediate(() => connection[ending]());
  await once(socket, "close");
  server.close();
  expect(calls).toEqual(["a", "bc"]);
});

/** A minimal Redis client (RESP2) that sends each command once, on a connection of its own. */
import * as net from "node:net";
import { commandOf, plainLeaves, respAt } from "../../../servers/redis/resp.ts";

export type Reply = string | number | null | readonly Reply[];

/** The error for a Redis command that had no effect: it was not sent, or the server returned an error. */
export class Refused extends Error {}

/**
 * Sends one Redis command on a new connection. Rejects with `Refused` if the command had no effect, and with another
 * error if it may have been executed.
 */
export function command(host: string, port: number, words: readonly string[], timeoutUs: number): Promise<Reply> {
  return new Promise((resolve, reject) => {
    let isSent = false;
    let received = Buffer.alloc(0);
    const socket = net.connect({ host, port });
    const fail = (reason: string): void => reject(isSent ? new Error(reason) : new Refused(reason));
    const timer = setTimeout(() => socket.destroy(new Error("no answer in time")), timeoutUs / 1000);
    socket.on("connect", () => {
      isSent = true;
      socket.write(commandOf(words, "latin1"), "latin1");
    });
    socket.on("data", (bytes: Buffer) => {
      received = Buffer.concat([received, bytes]);
      const parsed = respAt(received, 0, plainLeaves("latin1"));
      if (parsed === undefined) return;
      if (received.toString("latin1", 0, 1) === "-") reject(new Refused(String(parsed.value)));
      else resolve(parsed.value);
      socket.resetAndDestroy();
    });
    socket.on("error", ({ message }) => fail(message));
    socket.on("close", () => {
      clearTimeout(timer);
      fail("the connection was closed");
    });
  });
}

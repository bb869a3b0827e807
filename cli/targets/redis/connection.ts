/** A minimal Redis client (RESP2) that sends each command once, on a connection of its own. */
import * as net from "node:net";

export type Reply = string | number | null | readonly Reply[];

/** The command had no effect: it was not sent, or the server returned an error. */
export class Refused extends Error {}

/** Rejects with Refused, or with another error if the command may have been executed. */
export function command(host: string, port: number, words: readonly string[], timeoutUs: number): Promise<Reply> {
  return new Promise((resolve, reject) => {
    let isSent = false;
    let received = "";
    const socket = net.connect({ host, port }).setEncoding("latin1");
    const fail = (reason: string): void => reject(isSent ? new Error(reason) : new Refused(reason));
    const timer = setTimeout(() => socket.destroy(new Error("no answer in time")), timeoutUs / 1000);
    socket.on("connect", () => {
      isSent = true;
      socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`, "latin1");
    });
    socket.on("data", (text: string) => {
      received += text;
      const parsed = parseReply(received, 0);
      if (parsed === null) return;
      if (received.startsWith("-")) reject(new Refused(String(parsed.reply)));
      else resolve(parsed.reply);
      socket.resetAndDestroy();
    });
    socket.on("error", ({ message }) => fail(message));
    socket.on("close", () => {
      clearTimeout(timer);
      fail("the connection was closed");
    });
  });
}

/** Null if the reply is incomplete. */
function parseReply(text: string, start: number): { readonly reply: Reply; readonly end: number } | null {
  const lineEnd = text.indexOf("\r\n", start);
  if (lineEnd === -1) return null;
  const [type, line] = [text[start], text.slice(start + 1, lineEnd)];
  let end = lineEnd + 2;
  if (type !== "$" && type !== "*") return { reply: type === ":" ? Number(line) : line, end };
  const length = Number(line);
  if (length < 0) return { reply: null, end };
  if (type === "$")
    return text.length < end + length + 2 ? null : { reply: text.slice(end, end + length), end: end + length + 2 };
  const items: Reply[] = [];
  while (items.length < length) {
    const item = parseReply(text, end);
    if (item === null) return null;
    items.push(item.reply);
    ({ end } = item);
  }
  return { reply: items, end };
}

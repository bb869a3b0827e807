/** What a server's resident memory grows by while it sends a whole table. psql cannot read slowly, so this is the client. */
import * as net from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { residentBytes } from "../../../runtime/processes/spawn.ts";
import type { Server } from "./tpcb.ts";

export type Scan = { readonly rows: number; readonly addedBytes: number; readonly seconds: number };

const PROTOCOL_3 = "\0\x03\0\0";
const HEADER_BYTES = 5;
const SAMPLE_MS = 10;

/** The reader stops for `stallMs` at its first row, and then for `pauseMs` after each chunk from the socket. */
export async function scan({ port, pid }: Server, table: string, { stallMs = 0, pauseMs = 0 } = {}): Promise<Scan> {
  const [before, startMs] = [residentBytes(pid)!, performance.now()];
  let peak = before;
  const sampler = setInterval(() => (peak = Math.max(peak, residentBytes(pid)!)), SAMPLE_MS);
  const socket = net.connect(port, "127.0.0.1");
  socket.write(message("", `${PROTOCOL_3}user\0postgres\0\0`));
  let rows = 0;
  let rest: Buffer = Buffer.alloc(0);
  try {
    for await (const chunk of socket) {
      const isFirst = rows === 0;
      rest = Buffer.concat([rest, chunk]);
      for (
        ;
        rest.length >= HEADER_BYTES && rest.length > rest.readUInt32BE(1);
        rest = rest.subarray(1 + rest.readUInt32BE(1))
      ) {
        const type = String.fromCharCode(rest[0]!);
        if (type === "D") rows += 1;
        if (type === "E") throw new Error(rest.toString("utf8", HEADER_BYTES).replaceAll("\0", " "));
        if (type === "C") return { rows, addedBytes: peak - before, seconds: (performance.now() - startMs) / 1_000 };
        if (type === "Z") socket.write(message("Q", `SELECT * FROM ${table}\0`));
      }
      const waitMs = isFirst && rows > 0 ? stallMs : pauseMs;
      if (waitMs > 0) await sleep(waitMs);
    }
    throw new Error(`The server closed the connection after ${rows} rows.`);
  } finally {
    clearInterval(sampler);
    socket.destroy();
  }
}

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}\0\0\0\0${body}`);
  bytes.writeUInt32BE(bytes.length - type.length, type.length);
  return bytes;
}

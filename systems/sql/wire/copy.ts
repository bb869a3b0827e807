/** Implements the copy-in and copy-out modes of the Postgres protocol, in text format. */
import { SqlError } from "../errors.ts";
import type { CopyChannel } from "../execution.ts";
import { protocolError } from "./input.ts";
import { BATCH_BYTES, type Link } from "./link.ts";

export function copyChannelOf(link: Link, messageBytesMax: number): CopyChannel {
  const { output } = link;
  const start = (type: string, columnCount: number): void => {
    output.begin(type).letter("\0").i16(columnCount);
    for (let i = 0; i < columnCount; i++) output.i16(0);
    output.end();
  };
  return {
    async *read(columnCount) {
      start("G", columnCount);
      link.flush();
      for (;;) {
        const message = link.poll(messageBytesMax) ?? (await link.next(true, messageBytesMax));
        if (message.type === "c") return;
        if (message.type === "d") yield message.rest();
        else if (message.type === "f") throw new SqlError("57014", `COPY from stdin failed: ${message.text()}`);
        // Ignore Flush and Sync: clients of the extended protocol send them before they know that the statement is a
        // COPY.
        else if (message.type !== "H" && message.type !== "S") {
          // Close the connection, because the client may be waiting for a response to this unexpected message.
          link.end(protocolError(`unexpected message type ${message.type.charCodeAt(0)} during COPY from stdin`));
          throw link.ending;
        }
      }
    },
    async write(columnCount, batches) {
      start("H", columnCount);
      for await (const lines of batches) {
        for (const line of lines) {
          output.begin("d").raw(line).end();
          if (output.length < BATCH_BYTES) continue;
          link.flush();
          await link.drained();
        }
      }
      output.begin("c").end();
    },
  };
}

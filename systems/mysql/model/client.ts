/** The manager's driver for simulated servers, and a client for applications. A server is named by its host. */
import type { Host } from "../../../sim/host.ts";
import { type Driver, ServerError } from "../driver.ts";
import { openCalls } from "./calls.ts";
import type { Row } from "./data.ts";
import type { RemoteMethods, WriteOutcome } from "./server.ts";

export type { WriteOutcome };

const TABLE = "rows";

export function modelDriver(host: Host): Driver {
  const { query, command } = openCalls<RemoteMethods>(host);
  return {
    status: (server) => query(server, "status"),
    countRows: (server, range) => query(server, "count", range),
    checksums: async (server) => [{ table: TABLE, ...(await query(server, "checksum")) }],
    snapshot: async (server) => {
      const { id, position, checksum } = await query(server, "snapshot");
      let offset = 0;
      return {
        position,
        schema: [TABLE],
        next: async (rowsMax) => {
          const rows = await query(server, "next", id, offset, rowsMax);
          offset += rows.length;
          return rows.length === 0 ? null : { table: TABLE, rows };
        },
        checksums: async () => [{ table: TABLE, ...checksum }],
        close: () => query(server, "release", id).catch(() => {}),
      };
    },
    openForWrites: ({ server, epoch }, isSemiSync) => command(server, "open", epoch, isSemiSync),
    closeForWrites: ({ server, epoch }) => command(server, "close", epoch),
    replicate: ({ server, epoch }, source, acknowledges) => command(server, "replicate", epoch, source, acknowledges),
    stopReceiving: ({ server, epoch }) => command(server, "stop", epoch),
    detach: ({ server, epoch }) => command(server, "detach", epoch),
    reset: ({ server, epoch }) => command(server, "reset", epoch),
    load: ({ server, epoch }, { rows }) => command(server, "load", epoch, rows as readonly Row[]),
    setPosition: ({ server, epoch }, position) => command(server, "position", epoch, position),
    prune: ({ server, epoch }, keep, rowsMax) => command(server, "prune", epoch, keep, rowsMax),
  };
}

export type ModelClient = {
  /** Writes a row, without retrying. Writes to one server must not overlap. */
  write(server: string, id: number, value: string): Promise<WriteOutcome>;
  /** Returns a row's value, or null if there is no such row. Rejects with ServerError. */
  read(server: string, id: number): Promise<string | null>;
};

export function modelClient(host: Host): ModelClient {
  const { query, command } = openCalls<RemoteMethods>(host);
  return {
    write: (server, id, value) =>
      command(server, "write", id, value).catch((error) => {
        if (error instanceof ServerError) return "unknown";
        throw error;
      }),
    read: (server, id) => query(server, "get", id),
  };
}

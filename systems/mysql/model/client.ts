/** The manager's driver for simulated servers, and a client for applications. A server is named by its host. */
import type { Host } from "../../../sim/host.ts";
import { type Driver, ServerError } from "../driver.ts";
import { openCalls } from "./calls.ts";
import type { Row } from "./data.ts";
import type { Verbs, WriteOutcome } from "./server.ts";

export type { WriteOutcome };

const TABLE = "rows";

export function modelDriver(host: Host): Driver {
  const { ask, tell } = openCalls<Verbs>(host);
  return {
    status: (server) => ask(server, "status"),
    countRows: (server, range) => ask(server, "count", range),
    checksums: async (server) => [{ table: TABLE, ...(await ask(server, "checksum")) }],
    snapshot: async (server) => {
      const { id, position, checksum } = await ask(server, "snapshot");
      let offset = 0;
      return {
        position,
        schema: [TABLE],
        next: async (rowsMax) => {
          const rows = await ask(server, "next", id, offset, rowsMax);
          offset += rows.length;
          return rows.length === 0 ? null : { table: TABLE, rows };
        },
        checksums: async () => [{ table: TABLE, ...checksum }],
        close: () => ask(server, "release", id).catch(() => {}),
      };
    },
    openForWrites: ({ server, epoch }, isSemiSync) => tell(server, "open", epoch, isSemiSync),
    closeForWrites: ({ server, epoch }) => tell(server, "close", epoch),
    replicate: ({ server, epoch }, source, acknowledges) => tell(server, "replicate", epoch, source, acknowledges),
    stopReceiving: ({ server, epoch }) => tell(server, "stop", epoch),
    detach: ({ server, epoch }) => tell(server, "detach", epoch),
    reset: ({ server, epoch }) => tell(server, "reset", epoch),
    load: ({ server, epoch }, { rows }) => tell(server, "load", epoch, rows as readonly Row[]),
    setPosition: ({ server, epoch }, position) => tell(server, "position", epoch, position),
    prune: ({ server, epoch }, keep, rowsMax) => tell(server, "prune", epoch, keep, rowsMax),
  };
}

export type ModelClient = {
  /** Writes a row, without retrying. Writes to one server must not overlap. */
  write(server: string, id: number, value: string): Promise<WriteOutcome>;
  /** Returns a row's value, or null if there is no such row. Rejects with ServerError. */
  read(server: string, id: number): Promise<string | null>;
};

export function modelClient(host: Host): ModelClient {
  const { ask, tell } = openCalls<Verbs>(host);
  return {
    write: (server, id, value) =>
      tell(server, "write", id, value).catch((error) => {
        if (error instanceof ServerError) return "unknown";
        throw error;
      }),
    read: (server, id) => ask(server, "get", id),
  };
}

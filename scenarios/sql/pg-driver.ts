/**
 * A driver for the SQL workloads that uses the npm package `pg`, which runs as a guest program on the client's host.
 */
import { guestClient } from "../../servers/index.ts";
import type { Host } from "../../sim/host.ts";
import { type Driver, EMPTY, LOST, type Reply } from "./driver.ts";

export function pgDriver(host: Host): Driver {
  const { invoke } = guestClient("../guests/programs/pg-driver.mjs")(host);
  let count = 0;
  return (server) => {
    const id = count++;
    const opened = invoke({ f: "open", id, server });
    return {
      query: async (text, values) => {
        await opened;
        const reply: Partial<Reply> | null = await invoke({ f: "query", id, text, values });
        return reply === null ? LOST : { ...EMPTY, ...(reply as Partial<Reply>) };
      },
      cancel: () => void invoke({ f: "cancel", id }),
      close: () => void invoke({ f: "close", id }),
    };
  };
}

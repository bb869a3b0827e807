/** A store for the topology on one simulated host. */
import type { Host, Program } from "../../../sim/host.ts";
import { arrayOfBytes, bytesOfArray } from "../../kit/byte-string.ts";
import type { TopologyStore } from "../driver.ts";
import { decodeTopology } from "../format.ts";
import { openCalls, serveCalls } from "./calls.ts";
import { openList, queue } from "./data.ts";

type RemoteMethods = {
  read(): { readonly version: number; readonly text: string } | null;
  swap(version: number, text: string): Promise<boolean>;
};

export function storeServer(): Program {
  return async (host) => {
    const { values, append } = await openList<string>(host, "/topology");
    const runSerially = queue();
    const show = (): void =>
      host.observe("mysql.stored", () => ({ version: values.length, ...decodeTopology(arrayOfBytes(values.at(-1)!)) }));
    // Publish the stored version again: the last boot may have ended between storing it and publishing it.
    if (values.length > 0) show();
    const methods: RemoteMethods = {
      read: () => (values.length === 0 ? null : { version: values.length, text: values.at(-1)! }),
      swap: (version, text) =>
        runSerially(async () => {
          if (version !== values.length) return false;
          await append(text);
          values.push(text);
          show();
          return true;
        }),
    };
    serveCalls(host, methods);
  };
}

/** The client of the `storeServer` on the host `server`. Its calls fail with ServerError. */
export function modelStore(host: Host, server: string): TopologyStore {
  const { query, command } = openCalls<RemoteMethods>(host);
  return {
    read: async () => {
      const stored = await query(server, "read");
      return stored === null ? null : { version: stored.version, bytes: arrayOfBytes(stored.text) };
    },
    swap: (version, bytes) => command(server, "swap", version, bytesOfArray(bytes)),
  };
}

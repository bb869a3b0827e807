/** A connection that sends all writes of one turn as one, and takes a burst of large messages before it pushes back. */
import type { Connection, Host } from "../../../sim/host.ts";
import { concatenate } from "../../kit/bytes.ts";

/** Raft drops messages while a connection pushes back, so this exceeds a full window of the largest entries. */
const BACKLOG_BYTES_MAX = 33_554_432;

export type BatchingConnection = Connection & {
  /** To be called when the connection below has drained. */
  drained(): void;
};

export function batching({ timers }: Pick<Host, "timers">, connection: Connection): BatchingConnection {
  let batch: Uint8Array[] = [];
  /** Written since the connection below last had room. */
  let backlogBytes = 0;
  const flush = (): void => {
    if (batch.length === 0) return;
    const bytes = batch.length === 1 ? batch[0]! : concatenate(batch);
    batch = [];
    backlogBytes = connection.write(bytes) ? 0 : backlogBytes + bytes.length;
  };
  return {
    local: connection.local,
    remote: connection.remote,
    write: (bytes) => {
      if (batch.push(bytes) === 1) timers.after(0, flush, { sync: true });
      return backlogBytes < BACKLOG_BYTES_MAX;
    },
    drained: () => {
      backlogBytes = 0;
    },
    end: () => {
      flush();
      connection.end();
    },
    close: () => {
      flush();
      connection.close();
    },
    reset: () => connection.reset(),
    pause: () => connection.pause(),
    resume: () => connection.resume(),
    setKeepAlive: (options) => connection.setKeepAlive(options),
  };
}

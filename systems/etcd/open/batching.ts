/**
 * A connection wrapper that combines the writes of one event-loop turn into one, and buffers a burst of large messages
 * before it signals backpressure.
 */
import type { Connection, Host } from "../../../sim/host.ts";
import { concatenate } from "../../kit/bytes.ts";

/**
 * The buffered bytes at which backpressure begins. Raft drops messages under backpressure, so this exceeds a full
 * window of the largest entries.
 */
const BACKLOG_BYTES_MAX = 33_554_432;

export type BatchingConnection = Connection & {
  /** Must be called when the underlying connection has drained. */
  drained(): void;
};

export function batching({ timers }: Pick<Host, "timers">, connection: Connection): BatchingConnection {
  let batch: Uint8Array[] = [];
  /** The bytes written since the underlying connection last had room. */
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

/** One request to a server on a connection of its own. */
import type { Address, Host } from "../../sim/host.ts";

/**
 * Sends `request`, and resolves with the first result of `parse`, which gets all bytes so far and returns undefined while
 * they are incomplete. Rejects if the connection fails or ends before that.
 */
export function exchange<T>(
  host: Host,
  to: Address,
  request: Uint8Array,
  parse: (received: Buffer) => T | undefined,
): Promise<T> {
  return new Promise((resolve, reject) => {
    let received = Buffer.alloc(0);
    const ended = (): void => reject(new Error(`${to.host} closed the connection`));
    const connected = host.net.connect(to, (connection) => ({
      onData: (bytes) => {
        received = Buffer.concat([received, bytes]);
        const result = parse(received);
        if (result === undefined) return;
        resolve(result);
        connection.end();
      },
      onEnd: ended,
      onClose: ended,
    }));
    connected.then((connection) => connection.write(request), reject);
  });
}

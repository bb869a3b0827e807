/** Sends a single request to a server over a new connection. */
import type { Address, Host } from "../../sim/host.ts";

/**
 * Sends `request`, and resolves with the first result of `parse`. `parse` receives all bytes so far, and returns
 * undefined while the reply is incomplete. Rejects if the connection fails or ends first.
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

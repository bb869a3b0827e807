/** Accepts the connections to unknown addresses, so that their clients show which protocol they speak. */
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { CAPABILITY, framed } from "../../servers/mysql/wire.ts";
import type { Host } from "../../sim/host.ts";

/** A client that is silent for this long may wait for the server to speak first, as MySQL's do. */
const SILENCE_US = 150_000;

export function sniff(host: Host, port: number): void {
  withTls(host, "any").net.listen(port, (connection) => {
    const timer = host.timers.after(SILENCE_US, () => void connection.write(framed([mysqlGreeting()], 0)));
    const cancel = (): void => timer.cancel();
    return { onData: cancel, onEnd: cancel, onClose: cancel };
  });
}

function mysqlGreeting(): Buffer {
  const flags = CAPABILITY.longPassword | CAPABILITY.database | CAPABILITY.protocol41 | CAPABILITY.secureConnection;
  // The id of the connection, the first part of the challenge, and what the server can do.
  const fixed = Buffer.alloc(31);
  fixed.writeUInt16LE(flags, 13);
  fixed[15] = 45;
  return Buffer.concat([Buffer.from("\x0a8.0.0\0"), fixed, Buffer.alloc(13)]);
}

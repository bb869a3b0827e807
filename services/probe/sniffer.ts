/** Accepts connections to unknown addresses, so that each client's first bytes reveal its protocol. */
import { withTls } from "../../runtime/guests/tls-terminator.ts";
import { CAPABILITY, framed } from "../../servers/mysql/wire.ts";
import type { Host } from "../../sim/host.ts";

/**
 * After this much silence from a client, send a MySQL greeting, because MySQL clients wait for the server to speak
 * first.
 */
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
  // The fixed-size part of the handshake: the connection id, the first part of the challenge, the capabilities and the
  // character set.
  const fixed = Buffer.alloc(31);
  fixed.writeUInt16LE(flags, 13);
  fixed[15] = 45;
  return Buffer.concat([Buffer.from("\x0a8.0.0\0"), fixed, Buffer.alloc(13)]);
}

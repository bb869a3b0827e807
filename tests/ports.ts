/**
 * Ports on the real loopback, for tests that start servers. They are below the ephemeral range, so no outgoing
 * connection takes one before its server starts, or while it is down. A process reserves a block of them by listening
 * on the block's first port until it exits, so no other test takes one either.
 */
import { once } from "node:events";
import * as net from "node:net";

const PORT_MIN = 11_000;
const BLOCK_SIZE = 100;
const BLOCKS = 200;

const ports = reservedPorts();
let lastRequest: Promise<unknown> = Promise.resolve();

/** The first of `count` free ports in a row. */
export function stablePort(count: number = 1): Promise<number> {
  const request = lastRequest.then(async () => {
    const taken: number[] = [];
    do taken.push((await ports.next()).value);
    while (taken.at(-1)! - taken.at(-count)! !== count - 1);
    return taken.at(-count)!;
  });
  lastRequest = request;
  return request;
}

async function* reservedPorts(): AsyncGenerator<number, never> {
  for (let i = 0; i < BLOCKS; i++) {
    const first = PORT_MIN + ((process.pid + i) % BLOCKS) * BLOCK_SIZE;
    const reservation = await listen(first);
    if (reservation === null) continue;
    reservation.unref();
    for (let port = first + 1; port < first + BLOCK_SIZE; port++) {
      const probe = await listen(port);
      if (probe === null) continue;
      await once(probe.close(), "close");
      yield port;
    }
  }
  throw new Error("No block of ports is free.");
}

function listen(port: number): Promise<net.Server | null> {
  const server = net.createServer().listen(port, "127.0.0.1");
  return once(server, "listening").then(
    () => server,
    () => null,
  );
}

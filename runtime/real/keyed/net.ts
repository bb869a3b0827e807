/** A Net that authenticates and encrypts with a cluster key. docs/libraries/production.md has its guarantees. */
import type { Address, Connection, Net, Timers } from "../../../sim/host.ts";
import type { Life } from "../life.ts";
import type { Names } from "../names.ts";
import { CONNECT_TIMEOUT_US, type RealNet } from "../net.ts";
import { KeyedConnection } from "./connection.ts";
import { type Keyed, KeyedSocket } from "./datagrams.ts";
import { Handshakes, type Protocol } from "./handshake.ts";

export type KeyedNetInit = {
  readonly life: Life;
  readonly timers: Timers;
  readonly name: string;
  readonly names: Names;
  /** The cluster keys. The first key is used to start sessions, and all keys are accepted from peers. */
  readonly keys: readonly string[];
  readonly isPlainPort?: ((port: number, protocol: Protocol) => boolean) | undefined;
};

const HANDSHAKE_US_MAX = 10_000_000;
/**
 * Maximum number of unfinished handshakes per listener. A further connection evicts the oldest, so that idle outsiders
 * cannot lock members out.
 */
const HANDSHAKES_MAX = 256;
/**
 * How long peers must keep closing connections during the handshake before a warning is logged. A peer that is starting
 * up does that briefly too.
 */
const HANG_UP_MS = 5_000;

export function keyedNet(plain: RealNet, { life, timers, name, names, keys, isPlainPort }: KeyedNetInit): Net {
  const { warnAbout } = plain;
  const handshakes = new Handshakes(keys, name, names, warnAbout);
  const keyed: Keyed = { plain, life, timers, handshakes, warnAbout, onOversized: plain.reportOversized.bind(plain) };
  const connect = connector(keyed);
  const own = <S extends { readonly address: Address }>(socket: S): S => {
    handshakes.ownPorts.add(socket.address.port);
    return socket;
  };
  return {
    open: (options) => {
      if (isPlainPort?.(options.port, "UDP")) return plain.open(options);
      const socket = new KeyedSocket(keyed, options);
      // Return bound functions, because a program may spread or destructure the socket.
      return own({ address: socket.address, send: socket.send.bind(socket), close: socket.close.bind(socket) });
    },
    listen: (...args) => (isPlainPort?.(args[0], "TCP") ? plain.listen(...args) : own(listen(keyed, ...args))),
    connect: (...args) => (isPlainPort?.(args[0].port, "TCP") ? plain.connect(...args) : connect(...args)),
  };
}

function listen(keyed: Keyed, ...[port, accept, options]: Parameters<Net["listen"]>): ReturnType<Net["listen"]> {
  const unproven = new Set<Connection>();
  const drop = (connection: Connection): void => {
    unproven.delete(connection);
    connection.reset();
  };
  const begin: typeof accept = (inner) => {
    if (unproven.size >= HANDSHAKES_MAX) drop(unproven.values().next().value!);
    const connection: KeyedConnection = new KeyedConnection(keyed, inner, {
      isInitiator: false,
      timeoutUs: HANDSHAKE_US_MAX,
      greet: (packet) => {
        const { reply, session } = keyed.handshakes.answer("TCP", port, packet, inner.remote);
        inner.write(reply);
        return session;
      },
      open: (opened) => {
        unproven.delete(connection);
        return accept(opened);
      },
      fail: () => void unproven.delete(connection),
    });
    unproven.add(connection);
    return connection.handlers;
  };
  const listener = keyed.plain.listen(port, begin, options);
  const close = (): void => {
    listener.close();
    for (const connection of unproven) drop(connection);
  };
  return { address: listener.address, close };
}

function connector(keyed: Keyed): Net["connect"] {
  let hangsUpSinceMs: number | null = null;
  return (to, accept, options) =>
    new Promise((resolve, reject) => {
      let cancel = (): void => {};
      let isWanted = true;
      const begin: typeof accept = (inner) => {
        const offer = keyed.handshakes.offer("TCP", 0, to);
        inner.write(offer.hello);
        const connection: KeyedConnection = new KeyedConnection(keyed, inner, {
          isInitiator: true,
          timeoutUs: Math.ceil(Math.min(options?.timeoutUs ?? CONNECT_TIMEOUT_US, HANDSHAKE_US_MAX)),
          greet: offer.finish,
          open: (opened) => {
            hangsUpSinceMs = null;
            cancel = () => {};
            const handlers = accept(opened);
            if (keyed.life.isAlive) resolve(opened);
            return handlers;
          },
          fail: (error, isRefused) => {
            if (!isWanted) return;
            reject(error);
            if (isRefused || error.code === "ETIMEDOUT") return;
            hangsUpSinceMs ??= performance.now();
            if (performance.now() - hangsUpSinceMs >= HANG_UP_MS) keyed.warnAbout(to, "hangsUp");
          },
        });
        cancel = () => {
          isWanted = false;
          connection.reset();
        };
        return connection.handlers;
      };
      const onStart = (cancelInner: () => void): void => {
        cancel = cancelInner;
      };
      keyed.plain.connect(to, begin, { ...options, onStart }).catch(reject);
      options?.onStart?.(() => cancel());
    });
}

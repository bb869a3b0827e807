/**
 * The network interface of a nested host. It forwards calls to the parent's network and translates addresses, until the
 * nested host ends.
 */
import type { Address, Connection, ConnectionHandlers, Net } from "../../sim/host.ts";
import { type Held, type NestedLife, never } from "./nested-life.ts";

/**
 * Translates between the addresses that a nested program uses and those of its parent. The two functions are inverses.
 */
export type AddressMap = {
  /** Converts a nested address to the parent's. Used for destinations, and for nonzero ports that the program opens. */
  outer(address: Address): Address;
  /**
   * Converts a parent's address to the nested one. Used for the sender of a datagram, and for both ends of a socket or
   * connection.
   */
  inner(address: Address): Address;
};

export const SAME_ADDRESSES: AddressMap = { outer: (address) => address, inner: (address) => address };

type Accept = (connection: Connection) => ConnectionHandlers;

export function nestedNet(life: NestedLife, parent: Net, name: string, addresses: AddressMap): Net {
  const outerPort = (port: number): number => (port === 0 ? 0 : addresses.outer({ host: name, port }).port);
  const hold = (resource: { close(): void }): (() => void) => {
    const held: Held = { release: () => resource.close() };
    life.held.add(held);
    return () => {
      if (life.held.delete(held)) held.release();
    };
  };
  return {
    open: (options) => {
      if (!life.isAlive) return { address: { host: name, port: options.port }, send: () => {}, close: () => {} };
      const socket = parent.open({
        ...options,
        port: outerPort(options.port),
        onMessage: (message, from) => life.call(options.onMessage, message, addresses.inner(from)),
      });
      return {
        address: addresses.inner(socket.address),
        send: (to, message) => {
          if (life.isAlive) socket.send(addresses.outer(to), message);
        },
        close: hold(socket),
      };
    },
    listen: (port, accept, options) => {
      if (!life.isAlive) return { address: { host: name, port }, close: () => {} };
      const listener = parent.listen(outerPort(port), (outer) => adopt(life, outer, addresses, accept)[1], options);
      return { address: addresses.inner(listener.address), close: hold(listener) };
    },
    connect: (to, accept, options) => {
      if (!life.isAlive) return never();
      return new Promise((resolve, reject) => {
        const attempt: Held = { release: () => {} };
        life.held.add(attempt);
        const onStart = (cancel: () => void): void => {
          attempt.release = cancel;
          options?.onStart?.(() => {
            if (life.held.delete(attempt)) cancel();
          });
        };
        let connection: Connection;
        const onOpen: Accept = (outer) => {
          life.held.delete(attempt);
          const [inner, handlers] = adopt(life, outer, addresses, accept);
          connection = inner;
          return handlers;
        };
        parent.connect(addresses.outer(to), onOpen, { ...options, onStart }).then(
          () => life.isAlive && resolve(connection),
          (error: unknown) => {
            life.held.delete(attempt);
            if (life.isAlive) reject(error);
          },
        );
      });
    },
  };
}

/**
 * Wraps a connection of the parent. Returns the connection for the nested program, and the handlers to register with
 * the parent.
 */
function adopt(
  life: NestedLife,
  outer: Connection,
  addresses: AddressMap,
  accept: Accept,
): [Connection, ConnectionHandlers] {
  const held: Held = { release: () => outer.close() };
  life.held.add(held);
  const ifAlive = (call: () => void) => (): void => {
    if (life.isAlive) call();
  };
  const connection: Connection = {
    local: addresses.inner(outer.local),
    remote: addresses.inner(outer.remote),
    write: (bytes) => life.isAlive && outer.write(bytes),
    end: ifAlive(() => outer.end()),
    reset: ifAlive(() => outer.reset()),
    pause: ifAlive(() => outer.pause()),
    resume: ifAlive(() => outer.resume()),
    setKeepAlive: (options) => {
      if (life.isAlive) outer.setKeepAlive(options);
    },
    close: ifAlive(() => {
      life.held.delete(held);
      outer.close();
    }),
  };
  const handlers = accept(connection);
  const onData = handlers.onData.bind(handlers);
  const onDrain = handlers.onDrain?.bind(handlers);
  const onEnd = handlers.onEnd?.bind(handlers);
  const onClose = handlers.onClose?.bind(handlers);
  return [
    connection,
    {
      sync: handlers.sync === true,
      onData: (bytes) => life.call(onData, bytes),
      ...(onDrain && { onDrain: () => life.call(onDrain) }),
      ...(onEnd && { onEnd: () => life.call(onEnd) }),
      onClose: (error) => {
        life.held.delete(held);
        return onClose && life.call(onClose, error);
      },
    },
  ];
}

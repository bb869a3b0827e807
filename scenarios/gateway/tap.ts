/**
 * Observes a gateway instance from outside, without affecting it: the HTTP messages on its sockets, SIGTERM and its
 * exit.
 */
import type { GatewayRecords } from "../../checkers/gateway/record.ts";
import type { Connection, ConnectionHandlers, Host, Net } from "../../sim/host.ts";
import { readRequests, readResponses } from "./http.ts";
import { PORTS } from "./layout.ts";

type Reader = (bytes: Uint8Array) => void;
type Open = (connection: Connection) => ConnectionHandlers;
type Taps = { readonly read: Reader; readonly written: Reader; readonly closed: (isByGateway: boolean) => void };

function through(open: Open, { read, written, closed }: Taps): Open {
  return (connection) => {
    const handlers = open({
      ...connection,
      write: (bytes) => {
        written(bytes);
        return connection.write(bytes);
      },
      close: () => {
        closed(true);
        connection.close();
      },
    });
    return {
      ...handlers,
      onData: (bytes) => {
        read(bytes);
        return handlers.onData(bytes);
      },
      onEnd: () => {
        closed(false);
        return handlers.onEnd?.();
      },
      onClose: (error) => {
        closed(false);
        return handlers.onClose?.(error);
      },
    };
  };
}

export function tapped(host: Host): Host {
  let count = 0;
  const observe = <Kind extends keyof GatewayRecords>(kind: Kind, record: GatewayRecords[Kind]): void =>
    host.observe(kind, () => record);

  const listen: Net["listen"] = (port, accept, options) => {
    const api = port === PORTS.events ? "events" : "config";
    const open: Open = (socket) => {
      const connection = count++;
      const read = readRequests((request) => observe("gateway.request", { connection, api, request }));
      const written = readResponses((response) => observe("gateway.response", { connection, response }));
      return through(accept, { read, written, closed: () => {} })(socket);
    };
    return host.net.listen(port, open, options);
  };

  const connect: Net["connect"] = (to, open, options) => {
    if (to.port !== PORTS.functions) return host.net.connect(to, open, options);
    const connection = count++;
    const read = readResponses((response) => observe("gateway.answer", { connection, response }));
    const written = readRequests((request) => observe("gateway.call", { connection, request }));
    const closed = (isByGateway: boolean): void => observe("gateway.closed", { connection, isByGateway });
    const onStart = (cancel: () => void): void =>
      options?.onStart?.(() => {
        closed(true);
        cancel();
      });
    observe("gateway.connecting", { connection });
    const connected = host.net.connect(to, through(open, { read, written, closed }), { ...options, onStart });
    connected.catch(() => closed(false));
    return connected;
  };

  return {
    ...host,
    net: { ...host.net, listen, connect },
    onStop: (handler) =>
      host.onStop(() => {
        observe("gateway.signalled", null);
        return handler();
      }),
    exit: (reason) => {
      observe("gateway.exiting", null);
      host.exit(reason);
    },
  };
}

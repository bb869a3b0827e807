/** Makes a gateway instance write some records in a future format version, which no instance can read. */
import type { Host, Net } from "../../sim/host.ts";
import { arrayOfBytes, bytesOfArray } from "../../systems/kit/byte-string.ts";
import { PORTS } from "./layout.ts";

/** The suffix of a record's tag that selects it for the future format version. */
export const NEWER = "-newer";

const VERSION = new RegExp(`1(?= [0-9a-f]{8} \\{[^{]*\\{"tag":"[^"]*${NEWER}")`);

/**
 * Wraps a host so that the format version of tagged records is changed in the bytes sent to etcd. This is cheaper than
 * running another guest with an etcd client.
 */
export function withNewerFormat(host: Host): Host {
  const connect: Net["connect"] = (to, open, options) => {
    if (to.port !== PORTS.etcd) return host.net.connect(to, open, options);
    const rewriting: typeof open = (connection) =>
      open({
        ...connection,
        write: (bytes) => connection.write(arrayOfBytes(bytesOfArray(bytes).replace(VERSION, "2"))),
      });
    return host.net.connect(to, rewriting, options);
  };
  return { ...host, net: { ...host.net, connect } };
}

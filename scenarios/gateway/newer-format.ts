/** Makes an instance write some records in the format of a later version, which no instance can read. */
import type { Host, Net } from "../../sim/host.ts";
import { arrayOfBytes, bytesOfArray } from "../../systems/kit/byte-string.ts";
import { PORTS } from "./layout.ts";

/** The end of the tag of such a record. */
export const NEWER = "-newer";

const VERSION = new RegExp(`1(?= [0-9a-f]{8} \\{[^{]*\\{"tag":"[^"]*${NEWER}")`);

/** It changes the version on the way to etcd, which costs less than another guest with an etcd client. */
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

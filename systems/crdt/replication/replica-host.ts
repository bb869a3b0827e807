/** What a replica needs of its host. */
import type { Disk, File, Host, Net } from "../../../sim/host.ts";

type Optional<T, Key extends keyof T> = Omit<T, Key> & Partial<Pick<T, Key>>;

/**
 * A `Host`, or a program's own implementation that leaves out what replicas do not use. Without `writeAndSync`, a replica
 * calls `write` and then `sync`.
 */
export type ReplicaHost = Optional<Omit<Host, "disk" | "net">, "channel" | "identify" | "onStop" | "onUncaught"> & {
  readonly net: Pick<Net, "open"> & { readonly listen?: unknown; readonly connect?: unknown };
  readonly disk: Omit<Disk, "open"> & {
    open(path: string, options?: Parameters<Disk["open"]>[1]): Promise<Optional<File, "writeAndSync">>;
  };
};

/** Defines `ReplicaHost`, the part of the `Host` interface that a replica needs. */
import type { Disk, File, Host, Net } from "../../../sim/host.ts";

type Optional<T, Key extends keyof T> = Omit<T, Key> & Partial<Pick<T, Key>>;

/**
 * The host on which a replica runs: a full `Host`, or your own implementation without the members that replicas do not
 * use. If its files have no `writeAndSync`, the replica calls `write` and then `sync`.
 */
export type ReplicaHost = Optional<Omit<Host, "disk" | "net">, "channel" | "identify" | "onStop" | "onUncaught"> & {
  readonly net: Pick<Net, "open"> & { readonly listen?: unknown; readonly connect?: unknown };
  readonly disk: Omit<Disk, "open"> & {
    open(path: string, options?: Parameters<Disk["open"]>[1]): Promise<Optional<File, "writeAndSync">>;
  };
};

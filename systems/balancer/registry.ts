/** Stores on disk the backends that were registered at a running node, so that they survive a restart. */
import type { Host } from "../../sim/host.ts";
import { Journal } from "../kit/journal.ts";
import { addressText } from "../kit/single-port.ts";
import type { Registration } from "./directory.ts";

type Change = Registration & { readonly isRemoved?: true; readonly isSnapshotStart?: true };

/**
 * The first record of a snapshot, which clears all earlier entries. Older files can survive a power loss, and must not
 * bring back a removed backend. Older versions read this record as the removal of a backend that does not exist.
 */
const SNAPSHOT_START: Change = { service: "", host: "", port: 0, weight: 0, isRemoved: true, isSnapshotStart: true };

export type Registry = {
  /** The registered backends, keyed by `service=host:port`. */
  readonly entries: ReadonlyMap<string, Registration>;
  /** Adds or replaces a registration. Like `remove`, it resolves when the change is durable. */
  put(registration: Registration): Promise<void>;
  remove(registration: Registration): Promise<void>;
};

export function keyOf(registration: Omit<Registration, "weight">): string {
  return `${registration.service}=${addressText(registration)}`;
}

export async function openRegistry(host: Host): Promise<Registry> {
  const entries = new Map<string, Registration>();
  const apply = (change: Change): true => {
    if (change.isSnapshotStart) entries.clear();
    else if (change.isRemoved) entries.delete(keyOf(change));
    else entries.set(keyOf(change), change);
    return true;
  };
  const encode = (change: Change): Uint8Array => new TextEncoder().encode(JSON.stringify(change));
  const journal = await Journal.open(host, {
    folder: "/balancer",
    name: "registry",
    bytesMax: 65_536,
    absorb: (record) => apply(JSON.parse(new TextDecoder().decode(record))),
    snapshot: () => [SNAPSHOT_START, ...entries.values()].map(encode),
  });
  const write = (change: Change): Promise<void> => {
    apply(change);
    return journal.append(encode(change));
  };
  return { entries, put: write, remove: (registration) => write({ ...registration, isRemoved: true }) };
}

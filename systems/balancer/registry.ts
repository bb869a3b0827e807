/** Stores on disk the backends that were registered at a running node, so that they survive a restart. */
import type { Host } from "../../sim/host.ts";
import type { DiskHost } from "../kit/files.ts";
import { Journal } from "../kit/journal.ts";
import { verifyJournal } from "../kit/journal-damage.ts";
import { addressText } from "../kit/single-port.ts";
import type { Registration } from "./directory.ts";

type Change = Registration & { readonly isRemoved?: true };

const FOLDER = "/balancer";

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

/** Checks the registry's files without changing them. Rejects with DataLossError if `openRegistry` would fail. */
export function verifyRegistry(host: DiskHost, skipsDamage: boolean): Promise<void> {
  return verifyJournal(host, FOLDER, { hasPeers: false, skipsDamage });
}

/**
 * Loads the registry. No other node has a copy of it, so if its files are damaged or have vanished, this rejects with
 * DataLossError unless `skipsDamage` is set.
 */
export async function openRegistry(host: Host, skipsDamage = false): Promise<Registry> {
  const entries = new Map<string, Registration>();
  const apply = (change: Change): true => {
    if (change.isRemoved) entries.delete(keyOf(change));
    else entries.set(keyOf(change), change);
    return true;
  };
  const encode = (change: Change): Uint8Array => new TextEncoder().encode(JSON.stringify(change));
  const journal = await Journal.open(host, {
    folder: FOLDER,
    name: "registry",
    bytesMax: 65_536,
    protection: { hasPeers: false, skipsDamage },
    absorb: (record) => apply(JSON.parse(new TextDecoder().decode(record))),
    snapshot: () => [...entries.values()].map(encode),
  });
  const write = (change: Change): Promise<void> => {
    apply(change);
    return journal.append(encode(change));
  };
  return { entries, put: write, remove: (registration) => write({ ...registration, isRemoved: true }) };
}

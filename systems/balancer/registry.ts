/** The backends that were registered at one node while it ran. They are kept on its disk. */
import type { Host } from "../../sim/host.ts";
import { Journal } from "../kit/journal.ts";
import { addressText } from "../kit/single-port.ts";
import type { Registration } from "./directory.ts";

type Change = Registration & { readonly isRemoved?: true };

export type Registry = {
  /** By `keyOf`. */
  readonly entries: ReadonlyMap<string, Registration>;
  /** Both resolve when the change is durable. */
  put(registration: Registration): Promise<void>;
  remove(registration: Registration): Promise<void>;
};

export function keyOf(registration: Omit<Registration, "weight">): string {
  return `${registration.service}=${addressText(registration)}`;
}

export async function openRegistry(host: Host): Promise<Registry> {
  const entries = new Map<string, Registration>();
  const apply = (change: Change): true => {
    if (change.isRemoved) entries.delete(keyOf(change));
    else entries.set(keyOf(change), change);
    return true;
  };
  const encode = (change: Change): Uint8Array => new TextEncoder().encode(JSON.stringify(change));
  const journal = await Journal.open(host, {
    folder: "/balancer",
    name: "registry",
    bytesMax: 65_536,
    absorb: (record) => apply(JSON.parse(new TextDecoder().decode(record))),
    snapshot: () => [...entries.values()].map(encode),
  });
  const write = (change: Change): Promise<void> => {
    apply(change);
    return journal.append(encode(change));
  };
  return { entries, put: write, remove: (registration) => write({ ...registration, isRemoved: true }) };
}

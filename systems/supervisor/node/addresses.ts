/**
 * The addresses of local members. Clients use 127.0.0.1, with one port for each slot (a place for one member). Each
 * task also has a loopback address of its own, for its peers and for the supervisor, so that no message meant for one
 * task can reach a later one.
 */
import { bindTcp, portError } from "../../../runtime/real/bind.ts";
import type { Address } from "../../../sim/host.ts";
import type { Task } from "../driver.ts";
import type { Layout } from "./task-file.ts";

/**
 * Returns the names of the slots for members: one more than the cluster's size, so that a hung member can be replaced.
 */
export function slotsOf({ size }: Layout): string[] {
  return Array.from({ length: size + 1 }, (_, i) => `slot-${i}`);
}

export function clientAddressOf(layout: Layout, slot: string): Address {
  return { host: "127.0.0.1", port: layout.port + slotsOf(layout).indexOf(slot) };
}

export function addressesOf(layout: Layout, task: Task): Record<"client" | "control" | "peer", Address> {
  const { number } = task;
  const host = `127.${1 + ((number >>> 16) % 254)}.${(number >>> 8) & 255}.${number & 255}`;
  const { port } = layout;
  return { client: clientAddressOf(layout, task.agent), control: { host, port }, peer: { host, port: port + 1 } };
}

export function urlOf({ host, port }: Address): string {
  return `http://${host}:${port}`;
}

/** Rejects with StartError unless each TCP address can be bound. */
export async function requireFree(addresses: readonly Address[]): Promise<void> {
  for (const { host, port } of addresses) {
    const binding = bindTcp(host, port);
    if (binding.port === null) throw portError("TCP", host, port, await binding.failure);
    binding.socket.close();
  }
}

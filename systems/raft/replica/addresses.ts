/** Reports the members that a replica cannot reach because its host has no address for them. */
import type { Host } from "../../../sim/host.ts";
import type { Settings } from "./options.ts";

/** Returns the problem and its remedy if this host has no address for the host `name`, and otherwise null. */
export function addressProblem(host: Host, { raft }: Settings, name: string): string | null {
  const protocol = raft.transport === "datagrams" ? "UDP" : "TCP";
  if (name === host.name || host.hasAddress?.(name, protocol) !== false) return null;
  const remedy = needsDatagrams(host, name)
    ? 'On a host of onSinglePort, start every member with raft: { transport: "datagrams" }.'
    : "Give the address to its host with the option peers or resolve, or with setPeer.";
  return `${host.name} has no address for ${name}. ${remedy}`;
}

/**
 * Throws RangeError if the transport can never reach a member that the options name. Other missing addresses are no
 * error, because `setPeer` may add them later.
 */
export function demandTransport(host: Host, settings: Settings): void {
  for (const name of settings.contacts) {
    const problem = addressProblem(host, settings, name);
    if (problem !== null && needsDatagrams(host, name)) throw new RangeError(problem);
  }
}

/** Returns true if only datagrams reach the host `name`, as on a host of `onSinglePort`. */
function needsDatagrams(host: Host, name: string): boolean {
  return host.hasAddress?.(name, "UDP") === true && !host.hasAddress(name, "TCP");
}

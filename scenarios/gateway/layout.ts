/**
 * The ports and hosts of the gateway's scenarios. A host's name gives its role: etcd member (e1), gateway instance (g1)
 * or function server (f1).
 */

export const PORTS = { etcd: 2379, events: 4000, config: 4001, functions: 8000 } as const;

export const FUNCTIONS_HOST = "f1";
/**
 * The IP address of the functions' host. It avoids a DNS lookup, so an instance starts to connect in the same simulator
 * event in which it decides to make a call.
 */
export const FUNCTIONS_ADDRESS = "10.6.0.1";

export function membersOf(nodes: readonly string[]): string[] {
  return nodes.filter((name) => name.startsWith("e"));
}

export function instancesOf(nodes: readonly string[]): string[] {
  return nodes.filter((name) => name.startsWith("g"));
}

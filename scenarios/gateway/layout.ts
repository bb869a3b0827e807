/** The hosts of the gateway's scenarios, by their names: etcd members (e1), instances (g1), and the functions (f1). */

export const PORTS = { etcd: 2379, events: 4000, config: 4001, functions: 8000 } as const;

export const FUNCTIONS_HOST = "f1";
/** Without a DNS lookup, an instance begins to connect in the very event in which it decides on a call. */
export const FUNCTIONS_ADDRESS = "10.6.0.1";

export function membersOf(nodes: readonly string[]): string[] {
  return nodes.filter((name) => name.startsWith("e"));
}

export function instancesOf(nodes: readonly string[]): string[] {
  return nodes.filter((name) => name.startsWith("g"));
}

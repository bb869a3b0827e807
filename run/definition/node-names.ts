/** Validates the names that a scenario gives to its nodes. */
import { BUSIEST } from "../../nemesis/execute/busiest.ts";
import { BUILT_IN_TARGETS } from "../../nemesis/execute/targets.ts";

// Target names are reserved, except "busiest". If a node has that name, a plan's "busiest" means the node.
const TARGETS = BUILT_IN_TARGETS.filter((target) => target !== BUSIEST);
const RESERVED: readonly string[] = [...TARGETS, "trigger", "sender", "localhost"];

export const NODE_NAMES: string = `Use lower-case letters, digits and "-", as in "worker-1". Reserved are c1, c2, … and ${RESERVED.join(", ")}.`;

export function isNodeName(name: string): boolean {
  return /^[a-z][a-z\d-]{0,62}$/.test(name) && !/^c\d+$/.test(name) && !RESERVED.includes(name);
}

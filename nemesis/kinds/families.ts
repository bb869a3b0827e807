/** The usual words for families of faults, which `--nemesis` accepts in addition to the names of fault kinds. */
import { connectionKinds } from "./connections.ts";
import { linkKinds } from "./links.ts";
import { type FaultKind, familyOf, KNOWN_KINDS } from "./registry.ts";

const CLOCK_KINDS: readonly FaultKind[] = KNOWN_KINDS.filter((kind) => familyOf(kind) === "clock");

/**
 * The fault kinds that each family name of `--nemesis` selects, such as "crash" or "clock". No family has the name of a
 * fault kind.
 */
export const FAMILY_WORDS: ReadonlyMap<string, readonly FaultKind[]> = new Map([
  ["crash", ["kill", "power-loss", "group-crash"]],
  ["clock", CLOCK_KINDS],
  // Every clock fault makes the hosts' clocks disagree.
  ["clock-skew", CLOCK_KINDS],
  // Errors of outside services and of servers arrive over the network, but are not faults of it.
  ["network", KNOWN_KINDS.filter((kind) => kind === "partition" || kind in linkKinds || kind in connectionKinds)],
  ["disk", KNOWN_KINDS.filter((kind) => familyOf(kind) === "disk")],
]);

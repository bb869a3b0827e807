/** Shrinking passes that remove clients and nodes. */
import type { WholeInput } from "../../run/resolve.ts";
import { type Pass, removing } from "./attempts.ts";
import { calledIn, type Failing, withSettings, workloadOf } from "./failing.ts";
import type { LeastSettings } from "./least.ts";
import { type Rename, withHosts } from "./plans.ts";
import { withEntries } from "./taped.ts";

/** A pass that removes clients together with their operations. */
export const clients: Pass = removing(
  "clients",
  ({ input }) => Number(input.settings["clients"]),
  (failing, from, to) => withoutClients(failing, from, to, () => null),
);

/** A pass that removes one client at a time, and gives its operations to an adjacent client. */
export const mergedClients: Pass = removing(
  "clients",
  ({ input }) => Number(input.settings["clients"]),
  (failing, from, to) => (to - from > 1 ? null : withoutClients(failing, from, to, () => (from === 0 ? 1 : from - 1))),
);

/**
 * Returns the input without the clients `from` to `to - 1`, or null if they cannot be removed. `successorOf` returns
 * the client that takes over a removed client's operations, or null to drop them.
 */
function withoutClients(
  failing: Failing,
  from: number,
  to: number,
  successorOf: (process: number) => number | null,
): WholeInput | null {
  const { input } = failing;
  const count = Number(input.settings["clients"]) - (to - from);
  // Keep at least one client, and all clients of a script, which may name or count them.
  if (count < 1 || "scriptUs" in input.settings) return null;
  const isGone = (process: number): boolean => process >= from && process < to;
  const called = calledIn(failing);
  const kept = called.filter(({ planned }) => !isGone(planned.process) || successorOf(planned.process) !== null);
  const workload = workloadOf(called, kept, (process) => {
    const successor = isGone(process) ? successorOf(process)! : process; // not null for a kept operation
    return successor < from ? successor : successor - (to - from);
  });
  return renamed({ ...withSettings(input, { clients: count }), workload }, renumbered("c", from, to));
}

export function fewerNodes({ nodes: countMin = 1 }: LeastSettings): Pass {
  return removing(
    "nodes",
    ({ input }) => Number(input.settings["nodes"]),
    ({ input }, from, to) => {
      const count = Number(input.settings["nodes"]) - (to - from);
      if (count < countMin) return null;
      return renamed(withSettings(input, { nodes: count }), renumbered("n", from, to));
    },
  );
}

/**
 * Renames the hosts in an input's plan and tape. In the name of a tape's kind of entry, hosts follow a "/" or a ">".
 */
function renamed(input: WholeInput, rename: Rename): WholeInput {
  const names = /(?<=^\w+\/(?:\S+>)?)[a-z]\d+\b/g;
  return withEntries({ ...input, plan: withHosts(input.plan, rename) }, (kind, entries) =>
    kind.match(names)?.some((host) => rename(host) === null)
      ? null
      : [kind.replace(names, (host) => rename(host)!), entries],
  );
}

/**
 * Returns a renaming that removes the hosts at positions `from` to `to - 1`, and renumbers later hosts to close the
 * gap.
 */
function renumbered(letter: string, from: number, to: number): Rename {
  return (host) => {
    const match = /^([a-z])(\d+)$/.exec(host);
    if (match === null || match[1] !== letter) return host;
    const place = Number(match[2]) - 1;
    if (place < from) return host;
    return place < to ? null : `${letter}${place + 1 - (to - from)}`;
  };
}

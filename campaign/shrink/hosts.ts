/** Passes that take clients and nodes away. */
import type { WholeInput } from "../../run/resolve.ts";
import { type Pass, removing } from "./attempts.ts";
import { calledIn, type Failing, withSettings, workloadOf } from "./failing.ts";
import type { LeastSettings } from "./least.ts";
import { type Rename, withHosts } from "./plans.ts";
import { withEntries } from "./taped.ts";

/** Clients with all that they do. */
export const clients: Pass = removing(
  "clients",
  ({ input }) => Number(input.settings["clients"]),
  (failing, from, to) => withoutClients(failing, from, to, () => null),
);

/** Clients whose operations another one can do. */
export const mergedClients: Pass = removing(
  "clients",
  ({ input }) => Number(input.settings["clients"]),
  (failing, from, to) => (to - from > 1 ? null : withoutClients(failing, from, to, () => (from === 0 ? 1 : from - 1))),
);

/** `heirOf`: which client does what one of those that go would have done. */
function withoutClients(
  failing: Failing,
  from: number,
  to: number,
  heirOf: (process: number) => number | null,
): WholeInput | null {
  const { input } = failing;
  const count = Number(input.settings["clients"]) - (to - from);
  // A script may name or count the clients.
  if (count < 1 || "scriptUs" in input.settings) return null;
  const isGone = (process: number): boolean => process >= from && process < to;
  const called = calledIn(failing);
  const kept = called.filter(({ planned }) => !isGone(planned.process) || heirOf(planned.process) !== null);
  const workload = workloadOf(called, kept, (process) => {
    const heir = isGone(process) ? heirOf(process)! : process; // of those that are kept
    return heir < from ? heir : heir - (to - from);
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

/** The kind of a tape's entry names its hosts after a slash or an arrow. */
function renamed(input: WholeInput, rename: Rename): WholeInput {
  const names = /(?<=^\w+\/(?:\S+>)?)[a-z]\d+\b/g;
  return withEntries({ ...input, plan: withHosts(input.plan, rename) }, (kind, entries) =>
    kind.match(names)?.some((host) => rename(host) === null)
      ? null
      : [kind.replace(names, (host) => rename(host)!), entries],
  );
}

/** Hosts are numbered without gaps: those behind the ones that go move up. */
function renumbered(letter: string, from: number, to: number): Rename {
  return (host) => {
    const match = /^([a-z])(\d+)$/.exec(host);
    if (match === null || match[1] !== letter) return host;
    const place = Number(match[2]) - 1;
    if (place < from) return host;
    return place < to ? null : `${letter}${place + 1 - (to - from)}`;
  };
}

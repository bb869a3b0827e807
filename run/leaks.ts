/**
 * Implements `checksLeaks`, which limits the files, sockets and timers that a host may still hold at the end of a run.
 */
import { countsOf } from "../checkers/values.ts";
import type { Control } from "../sim/control.ts";
import type { Eventually, Scenario, ScenarioContext } from "./scenario.ts";

export const LEAK_PROPERTY = "no-leak";

/**
 * The maximum number of each resource that one host may hold once the system is idle. Tighter bounds find slower leaks.
 */
export type ResourceBounds = {
  /** Maximum number of open files. Default: 16. */
  readonly files?: number;
  /** Maximum number of open files that have been deleted or replaced, and still use disk space. Default: 0. */
  readonly deletedFiles?: number;
  /** Maximum number of datagram sockets, listeners and connections. Default: 4, and 2 more for each host of the run. */
  readonly sockets?: number;
  /**
   * Maximum number of pending timers, not counting those of Go programs. Default: 8, and 2 more for each host of the
   * run.
   */
  readonly timers?: number;
};

type Resource = keyof ResourceBounds;

const NOUNS: { readonly [name in Resource]: string } = {
  deletedFiles: "deleted files that are still open",
  files: "open files",
  sockets: "open sockets",
  timers: "pending timers",
};
export const RESOURCES = Object.keys(NOUNS) as readonly Resource[];
const EXAMPLES_MAX = 3;

export function resourceBounds({ checksLeaks }: Scenario, context: ScenarioContext): Required<ResourceBounds> {
  const given = typeof checksLeaks === "function" ? checksLeaks(context) : checksLeaks;
  const hosts = new Set([...context.nodes, ...context.clients]).size;
  const own = typeof given === "object" ? given : {};
  const { files = 16, deletedFiles = 0, sockets = 4 + 2 * hosts, timers = 8 + 2 * hosts } = own;
  return { files, deletedFiles, sockets, timers };
}

/**
 * Returns the liveness condition `no-leak`. Background work holds resources temporarily, so each count must be within
 * its bound at some poll, but not all at the same poll.
 */
export function noLeak(control: Control, bounds: Required<ResourceBounds>, withinUs: number): Eventually {
  let suspects = RESOURCES.flatMap((resource) => control.hosts.map((host) => ({ host, resource })));
  return {
    name: LEAK_PROPERTY,
    withinUs,
    pending: () => {
      suspects = suspects.filter(({ host, resource }) => host.held(resource).length > bounds[resource]);
      if (suspects.length === 0) return null;
      const { host, resource } = suspects[0]!;
      const held = host.held(resource);
      return `${host.name} has too many ${NOUNS[resource]}: ${held.length}, where checksLeaks.${resource} allows ${bounds[resource]} (${mostFrequent(held)})`;
    },
    mismatch: () => ({ kinds: suspects.slice(0, 1).map(({ resource }) => `too many ${NOUNS[resource]}`) }),
  };
}

function mostFrequent(names: readonly string[]): string {
  const sorted = [...countsOf(names)].sort(([x, ofX], [y, ofY]) => ofY - ofX || (x < y ? -1 : 1));
  const shown = sorted.slice(0, EXAMPLES_MAX).map(([name, count]) => (count === 1 ? name : `${name}: ${count} times`));
  return [...shown, ...(sorted.length > EXAMPLES_MAX ? ["…"] : [])].join("; ");
}

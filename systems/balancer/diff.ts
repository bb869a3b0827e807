/**
 * Computes the exact difference between two tables of services, in one pass over two sorted lists.
 *
 * Tests check that applyServicesDiff(old, diffServices(old, new)) equals new, that no entry appears twice, and that
 * entries common to both tables are untouched. A reversed comparison here deleted live services in dcos/minuteman
 * (commit 24b9d3b).
 */
import { compareText } from "../kit/text.ts";

/** A service: its virtual IP (VIP) and its backends. */
export type Service = {
  readonly vip: string;
  /** The backends as `agent/host:port*weight`, sorted and without duplicates. */
  readonly backends: readonly string[];
};

/** A table of services, sorted by virtual IP, with each virtual IP at most once. */
export type Services = readonly Service[];

export type ListDiff = { readonly added: readonly string[]; readonly removed: readonly string[] };

export type ServiceChange = ListDiff & { readonly vip: string };

export type ServicesDiff = {
  readonly added: Services;
  /** The virtual IPs that are removed with all their backends. */
  readonly removed: readonly string[];
  /** The virtual IPs that remain, but whose backends change. */
  readonly changed: readonly ServiceChange[];
};

/** Returns the items that `next` adds to and removes from `old`. Both lists must be sorted and free of duplicates. */
export function diffSorted(old: readonly string[], next: readonly string[]): ListDiff {
  const added: string[] = [];
  const removed: string[] = [];
  walk(old, next, (text) => text, {
    onlyOld: (text) => removed.push(text),
    onlyNext: (text) => added.push(text),
    both: () => {},
  });
  return { added, removed };
}

export function diffServices(old: Services, next: Services): ServicesDiff {
  const added: Service[] = [];
  const removed: string[] = [];
  const changed: ServiceChange[] = [];
  walk(old, next, ({ vip }) => vip, {
    onlyOld: ({ vip }) => removed.push(vip),
    onlyNext: (service) => added.push(service),
    both: (before, after) => {
      const change = diffSorted(before.backends, after.backends);
      if (change.added.length > 0 || change.removed.length > 0) changed.push({ vip: after.vip, ...change });
    },
  });
  return { added, removed, changed };
}

type Walk<T> = {
  readonly onlyOld: (item: T) => void;
  readonly onlyNext: (item: T) => void;
  readonly both: (old: T, next: T) => void;
};

/** Visits two lists sorted by the same key together, each key once. */
function walk<T>(old: readonly T[], next: readonly T[], keyOf: (item: T) => string, on: Walk<T>): void {
  let i = 0;
  let j = 0;
  while (i < old.length || j < next.length) {
    const before = old[i];
    const after = next[j];
    const order = before === undefined ? 1 : after === undefined ? -1 : compareText(keyOf(before), keyOf(after));
    if (order < 0) on.onlyOld(before!);
    else if (order > 0) on.onlyNext(after!);
    else on.both(before!, after!);
    if (order <= 0) i += 1;
    if (order >= 0) j += 1;
  }
}

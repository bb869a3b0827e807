/** Merges the monitors, liveness conditions, fault targets and counters of all parts into one Watch. */
import type { Eventually, RunEnd, Watch } from "../scenario.ts";
import { createNamer, type Namer, type Part } from "./part.ts";

type Table<T> = { readonly [name: string]: T };

/** Merges `watches`, which has one Watch per part. The merged witness is the list of the parts' witnesses. */
export function composeWatches(parts: readonly Part[], watches: readonly Watch[]): Watch {
  const each = <T>(ask: (watch: Watch, part: Part) => readonly T[] | undefined): T[] =>
    parts.flatMap((part, i) => ask(watches[i]!, part) ?? []);
  const table = <T>(ask: (watch: Watch, part: Part) => Table<T> | undefined): Table<T> => {
    const nameOf = createNamer();
    return Object.fromEntries(
      each((watch, part) => Object.entries(ask(watch, part) ?? {}).map(([name, value]) => [nameOf(part, name), value])),
    );
  };
  const propertyOf: Namer = createNamer();
  for (const part of parts) for (const { name } of part.scenario.checks) propertyOf(part, name);
  const conditions = (field: "eventually" | "silently"): Eventually[] =>
    each((watch, part) => watch[field]?.map((condition) => ({ ...condition, name: propertyOf(part, condition.name) })));
  const endOf = (part: Part, run: RunEnd): RunEnd => ({ ...run, history: part.history(run.history) });
  const claims = watches.flatMap(({ replicas }) => (replicas ? [replicas] : []));
  return {
    targets: table(({ targets }) => targets),
    monitors: each(({ monitors }, part) =>
      monitors?.map(({ name, verdict }) => ({
        name: propertyOf(part, name),
        verdict: (run: RunEnd) => verdict(endOf(part, run)),
      })),
    ),
    silently: conditions("silently"),
    eventually: conditions("eventually"),
    // A node runs all parts, so it may stay down only if every part that declares `replicas` lists it.
    replicas: claims[0]?.filter((node) => claims.every((nodes) => nodes.includes(node))),
    canRecover: (core) => watches.every(({ canRecover }) => canRecover?.(core) !== false),
    counts: () => table(({ counts }) => counts?.()),
    sometimes: (run) => table(({ sometimes }, part) => sometimes?.(endOf(part, run))),
    witness: () => watches.map(({ witness }) => witness?.()),
    states: Object.assign({}, ...watches.map(({ states }) => states)),
  };
}

/** The fault policy of a composition: the faults that every part survives, at the trigger points of any part. */
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import type { Points } from "../../nemesis/kinds/record.ts";
import { type FaultKind, KNOWN_KINDS, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { isSpared, type Spared, sparedHostsOf } from "../../nemesis/reach.ts";
import type { Timing } from "../../nemesis/draw/timing.ts";
import { type FaultPolicy, policyOf } from "../definition/fault-policy.ts";
import type { Settings } from "../settings.ts";
import type { Part } from "./part.ts";

/** With `values`, it is the policy of a run that has these settings. */
export function composeFaults(parts: readonly Part[], values?: Settings): FaultPolicy {
  const policies = parts.map((part) =>
    values === undefined ? part.scenario.faults : policyOf(part.scenario.faults, part.settings(values)),
  );
  const each = <T>(settings: Settings, ask: (policy: FaultPolicy, own: Settings) => T | undefined): T[] =>
    parts.flatMap((part, i) => ask(policies[i]!, part.settings(settings)) ?? []);
  const handling = (kind: FaultKind): number => policies.filter((it) => it.selfQuarantined?.includes(kind)).length;
  // A quarantine applies to the whole node, so the parts must agree on whether the node comes back.
  const isAgreed = (kind: FaultKind): boolean =>
    !UNDETECTABLE_KINDS.includes(kind) || handling(kind) === 0 || handling(kind) === parts.length;
  const kinds = policies[0]!.kinds.filter((kind) => isAgreed(kind) && policies.every((it) => it.kinds.includes(kind)));
  const clientKinds = (policies[0]!.clientKinds ?? []).filter((kind) =>
    policies.every((it) => it.clientKinds?.includes(kind)),
  );
  const spared = policies.flatMap((it) => (it.spared === undefined ? [] : [it.spared]));
  return {
    kinds,
    selfQuarantined: kinds.filter((kind) => handling(kind) === parts.length),
    lastingHarmMax: (settings) => Math.min(...each(settings, (it, own) => it.lastingHarmMax?.(own) ?? 0)),
    ...(clientKinds.length > 0 && { clientKinds }),
    ...(spared.length > 0 && { spared: unite(spared.map(byHost)) }),
    ...(policies.some(({ learnsTiming }) => learnsTiming === true) && { learnsTiming: true }),
    ...(policies.every(({ storms }) => storms === true) && { storms: true }),
    killsClients: policies.every(({ killsClients }) => killsClients === true),
    intensityPerMille: Math.min(...policies.map(({ intensityPerMille = 1000 }) => intensityPerMille)),
    points: unite<Partial<Points>>(policies.map(({ points = {} }) => points)),
    ...(policies.some(({ episodes }) => episodes !== undefined) && {
      episodes: (settings) => unite<FaultChains>(each(settings, (it, own) => it.episodes?.(own))),
    }),
    ...(policies.some(({ timing }) => timing !== undefined) && {
      timing: (settings) => unite<Timing>(each(settings, (it, own) => it.timing?.(own))),
    }),
  };
}

function byHost(spared: Spared): { [host: string]: FaultKind[] } {
  const kindsOf = (host: string): FaultKind[] => KNOWN_KINDS.filter((kind) => isSpared(spared, kind, host));
  return Object.fromEntries(sparedHostsOf(spared).map((host) => [host, kindsOf(host)]));
}

/** Merges records field by field: the union of lists, the largest number, and true if any is true. */
export function unite<T extends object>(records: readonly T[]): T {
  const united: { [field: string]: unknown } = {};
  for (const [field, value] of records.flatMap((record) => Object.entries(record))) {
    if (value === undefined) continue;
    const known = united[field] ?? value;
    if (Array.isArray(value)) united[field] = [...new Set([...known, ...value])];
    else if (typeof value === "object") united[field] = unite([known, value]);
    else united[field] = typeof value === "number" ? Math.max(value, known) : value || known;
  }
  return united as T;
}

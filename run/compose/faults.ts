/** The fault policy of a composition: the faults that every part survives, at the trigger points of any part. */
import type { FaultChains } from "../../nemesis/draw/chains.ts";
import type { Points } from "../../nemesis/kinds/record.ts";
import { type FaultKind, KNOWN_KINDS, UNDETECTABLE_KINDS } from "../../nemesis/kinds/registry.ts";
import { isSpared, type Spared, sparedHostsOf } from "../../nemesis/reach.ts";
import type { Timing } from "../../nemesis/draw/timing.ts";
import { type FaultPolicy, namedKindsOf, policyOf } from "../definition/fault-policy.ts";
import type { RunClass } from "../definition/run-class.ts";
import type { Settings } from "../settings.ts";
import { composeAdded } from "./added-kinds.ts";
import { type Part, targetsOf } from "./part.ts";
import { CONDITIONS } from "../../nemesis/draw/fitted/conditions.ts";

/**
 * Merges the fault policies of the parts. If `values` is given, uses each part's policy for a run with those settings.
 */
export function composeFaults(parts: readonly Part[], values?: Settings): FaultPolicy {
  const policies = parts.map((part) =>
    values === undefined ? part.scenario.faults : policyOf(part.scenario.faults, part.settings(values)),
  );
  const each = <T>(settings: Settings, ask: (policy: FaultPolicy, own: Settings) => T | undefined): T[] =>
    parts.flatMap((part, i) => ask(policies[i]!, part.settings(settings)) ?? []);
  const handling = (kind: FaultKind): number => policies.filter((it) => it.selfQuarantined?.includes(kind)).length;
  // After undetectable disk damage, Seedbed silences the whole node unless the system handles that itself. So keep such
  // a fault kind only if all parts handle it, or none does.
  const isAgreed = (kind: FaultKind): boolean =>
    !UNDETECTABLE_KINDS.includes(kind) || handling(kind) === 0 || handling(kind) === parts.length;
  const kinds = policies[0]!.kinds.filter((kind) => isAgreed(kind) && policies.every((it) => it.kinds.includes(kind)));
  const clientKinds = (policies[0]!.clientKinds ?? []).filter((kind) =>
    policies.every((it) => it.clientKinds?.includes(kind)),
  );
  const some = (field: keyof FaultPolicy): true | undefined => policies.some((it) => it[field]) || undefined;
  const every = (field: keyof FaultPolicy): true | undefined => policies.every((it) => it[field]) || undefined;
  const nodes = policies.flatMap((it) => namedKindsOf(it, "nodes"));
  const clients = policies.flatMap((it) => namedKindsOf(it, "clients"));
  const allBut = (others: FaultKind[]): FaultKind[] => KNOWN_KINDS.filter((kind) => !others.includes(kind));
  // Enable a fault condition if any part lists it. "silent-connections" needs every part, because it alone demands more
  // of a system than the fault kinds do.
  const conditions = CONDITIONS.filter((name) =>
    policies[name === "silent-connections" ? "every" : "some"]((it) => it.conditions?.includes(name)),
  );
  return merged<FaultPolicy>({
    kinds,
    clientKinds: clientKinds.length > 0 ? clientKinds : undefined,
    impliedKinds: some("impliedKinds") && { nodes: allBut(nodes), clients: allBut(clients) },
    favouredKinds: some("favouredKinds") && policies.flatMap((it) => it.favouredKinds ?? []),
    ...composeAdded(parts, policies, { kinds, clientKinds }),
    kindsOfParts: { nodes, clients },
    clientTargets: some("clientTargets") && targetsOf(parts, ({ faults }) => faults.clientTargets),
    spared: some("spared") && unite(policies.map(({ spared = [] }) => byHost(spared))),
    selfQuarantined: kinds.filter((kind) => handling(kind) === parts.length),
    lastingHarmMax: (settings) => Math.min(...each(settings, (it, own) => it.lastingHarmMax?.(own) ?? 0)),
    // The parts share a process, so if one part refuses to start on a damaged disk, all of them stay down.
    mayRefuseDamage: some("mayRefuseDamage"),
    killsClients: every("killsClients") ?? false,
    childKillsPerMillion: policies.findLast((it) => it.childKillsPerMillion !== undefined)?.childKillsPerMillion,
    intensityPerMille: Math.min(...policies.map(({ intensityPerMille = 1000 }) => intensityPerMille)),
    points: unite<Partial<Points>>(policies.map(({ points = {} }) => points)),
    episodes: some("episodes") && ((settings) => unite<FaultChains>(each(settings, (it, own) => it.episodes?.(own)))),
    timing: some("timing") && ((settings) => unite<Timing>(each(settings, (it, own) => it.timing?.(own)))),
    classes: some("classes") && composeClasses(parts),
    hasActions: some("hasActions"),
    learnsTiming: some("learnsTiming"),
    conditions: some("conditions") && conditions,
    storms: every("storms"),
    // Omit `replicas`, because the parts may name different ones. All nodes then boot again after a cold start.
    coldStarts: every("coldStarts") && { readsFirst: policies.every((it) => it.coldStarts?.readsFirst) },
    // Neither field is merged: the composition learns its own timing profile, and `compose` builds the variant by
    // calling this function with `values`.
    profile: undefined,
    variant: undefined,
  });
}

/**
 * Returns `fields` without its undefined values. The type requires every field of `T`, so that a new field does not
 * compile without a merge rule.
 */
export function merged<T>(fields: { readonly [Field in keyof Required<T>]: T[Field] | undefined }): T {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== undefined)) as T;
}

/** Merges the parts' run classes (such as "small" or "long") by name, so that all parts of a run get the same class. */
function composeClasses(parts: readonly Part[]): RunClass[] {
  const all = parts.flatMap((part) => part.classes());
  return [...new Set(all.map(({ name }) => name))].map((name) => unite(all.filter((each) => each.name === name)));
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

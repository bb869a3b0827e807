/** Transforms fault plans for the shrinker: removes hosts, cuts time, and simplifies single faults. */
import { COLD_US } from "../../nemesis/draw/cold-starts.ts";
import { isAfterReads } from "../../nemesis/execute/endings.ts";
import type { Fault, Plan } from "../../nemesis/index.ts";

/**
 * Maps a host's name to its new name, or to null if the host is removed. Targets such as "leader" map to themselves.
 */
export type Rename = (host: string) => string | null;

/** Returns the plan with its hosts renamed or removed. A fault is dropped if no host is left for it to affect. */
export function withHosts(plan: Plan, rename: Rename): Plan {
  return { ...plan, faults: plan.faults.flatMap((fault) => faultWithHosts(fault, rename) ?? []) };
}

function faultWithHosts(fault: Fault, rename: Rename): Fault | null {
  const hosts = (list: readonly string[]): readonly string[] => list.flatMap((host) => rename(host) ?? []);
  const links = (list: readonly string[]): readonly string[] =>
    list.flatMap((link) => {
      const ends = hosts(link.split(">"));
      return ends.length === 2 ? [ends.join(">")] : [];
    });
  const renamed: Record<string, unknown> = { ...fault };
  if ("hosts" in fault && fault.hosts !== undefined) renamed["hosts"] = hosts(fault.hosts);
  if ("links" in fault && fault.links !== undefined) renamed["links"] = links(fault.links);
  const { struck, when } = fault;
  if (when?.target !== undefined) {
    const target = rename(when.target);
    if (target === null) return null;
    renamed["when"] = { ...when, target };
  }
  if (struck !== undefined) {
    const at = struck.at === undefined ? undefined : { ...struck.at, host: rename(struck.at.host) };
    if (at?.host === null) return null;
    renamed["struck"] = {
      ...struck,
      hosts: hosts(struck.hosts),
      ...(struck.order === undefined ? {} : { order: hosts(struck.order) }),
      ...(struck.links === undefined ? {} : { links: links(struck.links) }),
      ...(at === undefined ? {} : { at }),
    };
    if (struck.hosts.length > 0 && hosts(struck.hosts).length === 0) return null;
  }
  const isEmpty = (name: string): boolean => Array.isArray(renamed[name]) && renamed[name].length === 0;
  return isEmpty("hosts") || isEmpty("links") ? null : (renamed as Fault);
}

/**
 * Returns the part of the plan from `fromUs` on, shifted so that `fromUs` becomes `startUs`. A timed fault that began
 * earlier keeps its remaining duration. A triggered fault that began earlier is dropped, since it would wait for its
 * trigger again.
 */
export function planSince(plan: Plan, fromUs: number, startUs: number, keepsTargets = false): Plan {
  const earlierUs = fromUs - startUs;
  const faults = plan.faults.flatMap((fault): Fault | readonly [] => {
    const { atUs, when, forUs, struck } = fault;
    const struckUs = struck?.timeUs ?? atUs ?? fromUs;
    const goneUs = Math.max(0, fromUs - struckUs);
    if (goneUs >= forUs && goneUs > 0) return [];
    if (atUs !== undefined) return { ...fault, atUs: struckUs + goneUs - earlierUs, forUs: forUs - goneUs };
    const afterUs = Math.max(0, (when?.afterUs ?? 0) - earlierUs);
    const before = when?.beforeUs !== undefined && { beforeUs: when.beforeUs - earlierUs };
    if (goneUs > 0 || (before && before.beforeUs <= afterUs)) return [];
    return { ...fault, when: { ...when, afterUs, ...before } } as Fault;
  });
  if (!keepsTargets) return withUnresolvedTargets({ ...plan, faults });
  const moved = ({ struck, ...fault }: Fault): Fault | readonly [] =>
    struck ? ({ ...fault, struck: { ...struck, timeUs: Math.max(startUs, struck.timeUs - earlierUs) } } as Fault) : [];
  return { ...plan, faults: faults.flatMap(moved) };
}

/**
 * Returns the plan without the record of where each fault was injected, so that targets are resolved again. A fault on
 * the leader then hits the leader of the new schedule.
 */
export function withUnresolvedTargets(plan: Plan): Plan {
  return { ...plan, faults: plan.faults.map(({ struck: _, ...fault }) => fault as Fault) };
}

/** Maximum number of single connections to try in place of a fault that affects all connections. */
const PICKS_MAX = 4;

/**
 * Returns milder variants of a fault, such as a shorter duration or a lower rate, in the order in which to try them.
 */
export function milderFaults(fault: Fault): readonly Fault[] {
  const milder: Fault[] = [];
  const { forUs } = fault;
  if (isAfterReads(fault)) return forUs > COLD_US ? [{ ...fault, forUs: COLD_US }] : [];
  if (fault.kind === "upgrade" && (fault.how ?? "stop") !== "stop") milder.push({ ...fault, how: "stop" });
  if (fault.kind === "clean-close" && fault.keepsPerMille) milder.push({ ...fault, keepsPerMille: 0 });
  const isOfConnections = fault.kind === "reset" || fault.kind === "clean-close" || fault.kind === "blackhole";
  if (isOfConnections && fault.loses === undefined) {
    for (let pick = 0; pick < Math.min(PICKS_MAX, fault.pick ?? PICKS_MAX); pick++) milder.push({ ...fault, pick });
  }
  for (const share of [8, 2]) {
    const shorterUs = roundedDown(forUs / share);
    if (shorterUs > 0 && shorterUs < forUs) milder.push({ ...fault, forUs: shorterUs });
  }
  if ("perMillion" in fault && fault.perMillion !== undefined && fault.perMillion > 10_000) {
    const perMillion = Math.max(10_000, roundedDown(fault.perMillion / 2));
    milder.push({ ...fault, perMillion } as Fault);
  }
  return milder;
}

/** Rounds down to one significant digit, which makes a shrunk repro easier to read. */
export function roundedDown(value: number): number {
  if (value < 1) return 0;
  let unit = 1;
  while (unit * 10 <= value) unit *= 10;
  return Math.floor(value / unit) * unit;
}

/** How much earlier than recorded a trigger may fire once operations are removed. The largest value is tried first. */
const LEEWAYS_US: readonly number[] = [5_000, 500, 0];

/**
 * Returns variants of a triggered fault that do not count points from the start of the run, since any removal changes
 * that count. The first fires at the recorded time. The others fire at the first matching point on the same host from
 * about that time on.
 */
export function anchoredFaults(fault: Fault): readonly Fault[] {
  const { when, struck, ...rest } = fault;
  if (when === undefined || struck?.at === undefined) return [];
  const { at, ...where } = struck;
  const timed = { ...rest, atUs: where.timeUs, struck: where } as Fault;
  const soon = (leewayUs: number): Fault => {
    const afterUs = Math.max(0, where.timeUs - (when.delayUs ?? 0) - leewayUs);
    const { beforeUs: _, ...open } = when;
    return { ...fault, when: { ...open, target: at.host, count: 1, afterUs }, struck: where };
  };
  // Replace the targets that need a trigger with host names. `struck` decides the actual hosts, so "sender" needs only
  // a valid name.
  const named = (host: string): string =>
    host === "trigger" ? at.host : host === "sender" ? (where.hosts[0] ?? at.host) : host;
  return [faultWithHosts(timed, named) ?? timed, ...LEEWAYS_US.map(soon)];
}

/**
 * Ties each triggered fault to the first matching point from its recorded time on. Otherwise the recorded point, which
 * counts the boots of its host, would be missed once an earlier crash is removed.
 */
export function anchored(faults: readonly Fault[]): Fault[] {
  return faults.map((fault) => anchoredFaults(fault).at(-1) ?? fault);
}

/**
 * Removes the recorded point number from faults that are already anchored to a time. A run records that number whenever
 * a trigger fires, but these faults must find their point without it.
 */
export function keepingAnchors(plan: Plan): Plan {
  const faults = plan.faults.map((fault) => {
    if (fault.struck?.at === undefined) return fault;
    const { at, ...struck } = fault.struck;
    return fault.when?.count === 1 && fault.when.target === at.host ? { ...fault, struck } : fault;
  });
  return { ...plan, faults };
}

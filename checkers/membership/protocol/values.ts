/** Helpers that compare and format the plain data used by the protocol rules. */
import type { Difference } from "../../differences.ts";
import type { KvClock } from "../record.ts";
import type { Names, PacketName, Version } from "./boundary.ts";

/** True if `actual` has every field of `expected`, at any depth. Lists must have the same length. */
export function matches(actual: unknown, expected: unknown, isAnyOrder = false): boolean {
  if (actual === expected) return true;
  if (typeof expected !== "object" || expected === null || typeof actual !== "object" || actual === null) return false;
  if (Array.isArray(expected)) {
    const list = actual as readonly unknown[];
    if (list.length !== expected.length) return false;
    if (!isAnyOrder) return expected.every((item, i) => matches(list[i], item));
    const left = [...list];
    return expected.every((item) => {
      const at = left.findIndex((other) => matches(other, item, true));
      return at >= 0 && left.splice(at, 1).length > 0;
    });
  }
  const has = actual as Record<string, unknown>;
  const wanted = expected as Record<string, unknown>;
  for (const name in wanted) if (!matches(has[name], wanted[name], isAnyOrder)) return false;
  return true;
}

/**
 * Describes the difference between two values that fail `matches`. Fields that are absent from `expected` are omitted.
 */
export function differenceOf(about: string, actual: unknown, expected: unknown): Difference {
  const kept = (has: unknown, wanted: unknown): unknown => {
    if (typeof has !== "object" || has === null || typeof wanted !== "object" || wanted === null) return has;
    if (Array.isArray(has)) return has.map((item, i) => kept(item, Reflect.get(wanted, i)));
    return Object.fromEntries(Object.entries(wanted).map(([name, each]) => [name, kept(Reflect.get(has, name), each)]));
  };
  return { about, actual: kept(actual, expected), expected };
}

export function without(names: Names, others: Names): string[] {
  return names.filter((name) => !others.includes(name));
}

export function sorted(names: Iterable<string>): string[] {
  return [...names].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0));
}

/** Compares two versions of a membership record by epoch, then by clock. The result is positive if `a` is newer. */
export function compareVersions(a: Version, b: Version): number {
  return a.epoch - b.epoch || a.clock - b.clock;
}

export function covers(a: KvClock | undefined, b: KvClock): boolean {
  if (a === undefined) return false;
  for (const actor in b) if ((a[actor] ?? 0) < b[actor]!) return false;
  return true;
}

export function equalClocks(a: KvClock, b: KvClock): boolean {
  return covers(a, b) && covers(b, a);
}

export function idOf({ origin, boot, number }: PacketName): string {
  return `${origin}#${boot}/${number}`;
}

const SHOWN_MAX = 300;

export function shown(value: unknown): string {
  const text = JSON.stringify(value, (name, field) => (name === "payload" || name === "sizeBytes" ? undefined : field));
  return text === undefined ? "nothing" : text.length > SHOWN_MAX ? `${text.slice(0, SHOWN_MAX)}…` : text;
}

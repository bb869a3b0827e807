/** Injections, surjections and permutations, generated directly instead of filtered from all functions. */
import type { Machine } from "../eval/machine.ts";
import { cardinality, enumerate, isSubset } from "../values/lazy.ts";
import type { FcnValue, IndexedSet, LazySet, SetGenerator, SetValue, Value } from "../values/types.ts";
import type { Universe } from "../values/universe.ts";
import { asFunction, type Native, pure } from "./native.ts";

type MappingKind = { readonly isInjective: boolean; readonly isSurjective: boolean };

const INJECTION: MappingKind = { isInjective: true, isSurjective: false };
const SURJECTION: MappingKind = { isInjective: false, isSurjective: true };
export const BIJECTION: MappingKind = { isInjective: true, isSurjective: true };

/** Returns the lazy set of the injections, surjections or bijections (by `kind`) in [domain -> range]. */
export function mappings(m: Machine, kind: MappingKind, domain: Value, range: Value): LazySet {
  const { u } = m;
  const test = (value: Value): boolean => {
    const fcn = asFunction(m, value, "a set of functions");
    return (!kind.isInjective || isInjective(u, fcn)) && (!kind.isSurjective || isSubset(u, range, u.set(fcn.values)));
  };
  const generator: SetGenerator = {
    visit: (stop) => visitMappings(u, kind, enumerate(u, domain), enumerate(u, range).elements, stop),
    index: kind.isInjective
      ? () => indexInjections(u, kind, enumerate(u, domain), enumerate(u, range).elements)
      : undefined,
  };
  return {
    kind: "filter",
    base: { kind: "fcnSet", domain, range, normal: undefined },
    test,
    generator,
    normal: undefined,
  };
}

function isInjective(u: Universe, fcn: FcnValue): boolean {
  return u.set(fcn.values).elements.length === fcn.values.length;
}

function exists(kind: MappingKind, domainSize: number, rangeSize: number): boolean {
  if (kind.isInjective && domainSize > rangeSize) return false;
  if (kind.isSurjective && domainSize < rangeSize) return false;
  return domainSize === 0 || rangeSize > 0;
}

/**
 * Enumerates the injections, surjections or bijections by backtracking, in the order of [domain -> range]. It skips
 * branches without a solution.
 */
function visitMappings(
  u: Universe,
  kind: MappingKind,
  domain: SetValue,
  targets: readonly Value[],
  stop: (value: Value) => boolean,
): boolean {
  const size = domain.elements.length;
  const uses = targets.map(() => 0);
  const values: Value[] = [];
  const extend = (unusedCount: number): boolean => {
    if (values.length === size) return stop(u.fcn(domain, [...values]));
    const needsUnused = kind.isInjective || (kind.isSurjective && unusedCount === size - values.length);
    for (let i = 0; i < targets.length; i++) {
      const isUnused = uses[i] === 0;
      if (needsUnused && !isUnused) continue;
      uses[i]!++;
      values.push(targets[i]!);
      if (extend(isUnused ? unusedCount - 1 : unusedCount)) return true;
      values.pop();
      uses[i]!--;
    }
    return false;
  };
  return exists(kind, size, targets.length) && extend(targets.length);
}

function indexInjections(u: Universe, kind: MappingKind, domain: SetValue, targets: readonly Value[]): IndexedSet {
  const size = domain.elements.length;
  let count = exists(kind, size, targets.length) ? 1n : 0n;
  for (let i = 0; i < size; i++) count *= BigInt(targets.length - i);
  const at = (index: bigint): Value => {
    const unused = [...targets];
    let ways = count;
    const values = domain.elements.map(() => {
      ways /= BigInt(unused.length);
      return unused.splice(Number((index / ways) % BigInt(unused.length)), 1)[0]!;
    });
    return u.fcn(domain, values);
  };
  return { count, at };
}

function setOf(kind: MappingKind): Native {
  return pure(2, (m, args) => mappings(m, kind, args[0]!, args[1]!));
}

function existenceOf(kind: MappingKind): Native {
  return pure(2, ({ u }, args) => exists(kind, cardinality(u, args[0]!), cardinality(u, args[1]!)));
}

export const mappingNatives: Readonly<Record<string, Native>> = {
  IsInjective: pure(1, (m, args) => isInjective(m.u, asFunction(m, args[0], "IsInjective"))),
  // If several arguments map to the same value, the inverse uses the first, as CHOOSE would.
  AntiFunction: pure(1, (m, args) => {
    const { domain, values } = asFunction(m, args[0], "AntiFunction");
    return m.u.fcnOf(values.map((value, i) => [value, domain.elements[i]!]));
  }),
  Injection: setOf(INJECTION),
  Surjection: setOf(SURJECTION),
  Bijection: setOf(BIJECTION),
  ExistsInjection: existenceOf(INJECTION),
  ExistsSurjection: existenceOf(SURJECTION),
  ExistsBijection: existenceOf(BIJECTION),
};

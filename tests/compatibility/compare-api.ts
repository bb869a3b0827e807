/**
 * Finds what breaks a program that was written against an earlier API.
 *
 * The direction in which a value flows decides what counts as an addition. What the package returns may gain fields;
 * what a program passes in may gain only optional ones. Each parameter list reverses the direction. Nothing may be
 * removed in either direction.
 */
import type { Api, Definition, Members, Parameters, Shape, Signature, TypeParameter } from "./api-shape.ts";

/** "out": from the package to the program. "in": from the program to the package. */
type Flow = "in" | "out";

/** One line for each incompatible change; empty if `now` only adds to `before`. */
export function breakingChanges(before: Api, now: Api): string[] {
  const comparison = new Comparison(before, now);
  const changes: string[] = [];
  for (const [key, type] of Object.entries(before.exportedTypes)) {
    const current = now.exportedTypes[key];
    changes.push(...(current === undefined ? [`${key}: type removed`] : comparison.definitions(type, current, key)));
  }
  for (const [key, shape] of Object.entries(before.values)) {
    const current = now.values[key];
    changes.push(...(current === undefined ? [`${key}: removed`] : comparison.shapes(shape, current, "out", key)));
  }
  return [...new Set(changes)].sort();
}

class Comparison {
  readonly #before: Api;
  readonly #now: Api;
  /** Results by pair of types, so each change is reported once. A pair that is being compared counts as compatible. */
  readonly #results: Map<string, readonly string[]> = new Map();

  constructor(before: Api, now: Api) {
    this.#before = before;
    this.#now = now;
  }

  definitions(before: Definition, now: Definition, at: string): readonly string[] {
    return [
      ...this.#typeParameters(before.generic, now.generic, at),
      ...this.shapes(before.is, renamed(now.is, now.generic, before.generic), "out", at),
    ];
  }

  shapes(before: Shape, now: Shape, flow: Flow, at: string): readonly string[] {
    if (!has(before, "ref") && !isMembers(before)) return this.#unions(before, now, flow, at);
    const place = has(before, "ref") ? before.ref : at;
    const key = JSON.stringify([before, now, flow]);
    if (!this.#results.has(key)) {
      this.#results.set(key, []);
      this.#results.set(key, this.#unions(before, now, flow, place));
    }
    return this.#results.get(key)!;
  }

  #unions(before: Shape, now: Shape, flow: Flow, at: string): readonly string[] {
    const olds = variants(before, this.#before);
    const news = variants(now, this.#now);
    if (olds.length === 1 && news.length === 1)
      return this.#single(expand(before, this.#before), expand(now, this.#now), flow, at);
    if (flow === "in" ? news.includes("unknown") : olds.includes("unknown")) return [];
    const changes: string[] = [];
    const added = new Set(news);
    for (const old of olds) {
      const candidates = news.filter((each) => this.#isSameKind(old, each, flow));
      const results = candidates.map((each) => this.shapes(old, each, flow, at));
      const best = results.toSorted((x, y) => x.length - y.length)[0];
      if (best !== undefined) added.delete(candidates[results.indexOf(best)]!);
      // An output that is no longer null or undefined breaks no reader.
      const isHarmless = flow === "out" && (old === "undefined" || old === "null");
      changes.push(...(best ?? (isHarmless ? [] : [`${at}: ${show(old)} removed from the union`])));
    }
    if (flow === "in") return changes;
    // A new variant of an enumeration or of a tagged union is an addition; a value of another kind is not.
    const kinds = olds.map((old) => openKind(expand(old, this.#before)));
    for (const each of added) {
      if (olds.some((old) => this.#isVoidForm(old, each))) continue;
      // A variant that can stand in for an old one is a subtype of it, so readers already handle it.
      if (olds.some((old) => this.#isSameKind(old, each, flow) && this.shapes(old, each, flow, at).length === 0))
        continue;
      const kind = openKind(expand(each, this.#now));
      if (kind === null || !kinds.includes(kind)) changes.push(`${at}: may now be ${show(each)}`);
    }
    return changes;
  }

  /** Whether `now` is the function `before` with only the `void` of its results. Calling their union gives the same type. */
  #isVoidForm(before: Shape, now: Shape): boolean {
    const old = expand(before, this.#before);
    if (!isMembers(old) || !old.call?.every(({ returns }) => variants(returns, this.#before).includes("void")))
      return false;
    const call = old.call.map((signature) => ({ ...signature, returns: "void" }));
    return JSON.stringify({ ...old, call }) === JSON.stringify(expand(now, this.#now));
  }

  /** Whether two variants of unions can be versions of each other: no tag tells them apart. */
  #isSameKind(before: Shape, now: Shape, flow: Flow): boolean {
    const [old, current] = [expand(before, this.#before), expand(now, this.#now)];
    if (typeof old === "string" || typeof current === "string") return isScalarKept(old, current, flow);
    if (!isMembers(old) || !isMembers(current)) return isMembers(old) === isMembers(current);
    return tags(old).every(([name, tag]) => !isLiteral(current.props?.[name]) || current.props?.[name] === tag);
  }

  #single(before: Shape, now: Shape, flow: Flow, at: string): readonly string[] {
    if (isScalarKept(before, now, flow)) return [];
    if (isMembers(before) && isMembers(now)) return this.#members(before, now, flow, at);
    if (has(before, "lib") && has(now, "lib") && (flow === "out" ? isA(now.lib, before.lib) : isA(before.lib, now.lib)))
      return (before.args ?? []).flatMap((arg, i) => this.shapes(arg, now.args?.[i] ?? arg, flow, at));
    if (has(before, "and") && has(now, "and") && before.and.length === now.and.length)
      return before.and.flatMap((part, i) => this.shapes(part, now.and[i]!, flow, at));
    if (has(before, "tuple") && has(now, "tuple")) {
      const [source, target] = flow === "out" ? [now, before] : [before, now];
      if (source.isReadonly && !target.isReadonly) return [`${at}: readonly changed`];
      return this.#parameters(before.tuple, now.tuple, flow, at);
    }
    return [`${at}: ${show(before)} became ${show(now)}`];
  }

  #members(before: Members, now: Members, flow: Flow, at: string): readonly string[] {
    // A program can pass in only such instances as the package has given to it.
    if (flow === "in" && before.isNominal) return this.#members(before, now, "out", at);
    const changes: string[] = flow === "in" && now.isNominal ? [`${at}: an input has private members now`] : [];
    const olds = properties(before);
    const news = properties(now);
    for (const [name, old] of olds) {
      const current = news.get(name);
      const place = `${at}.${name}`;
      if (current === undefined) changes.push(`${place}: removed`);
      else if (flow === "in" && old.isOptional && !current.isOptional) changes.push(`${place}: required now`);
      else if (flow === "out" && !old.isOptional && current.isOptional) changes.push(`${place}: optional now`);
      else changes.push(...this.shapes(old.shape, current.shape, flow, place));
    }
    for (const [name, { isOptional }] of flow === "in" ? news : [])
      if (!isOptional && !olds.has(name)) changes.push(`${at}.${name}: new and required in an input`);
    for (const kind of ["call", "new"] as const) {
      for (const old of before[kind] ?? []) {
        const results = (now[kind] ?? []).map((each) => this.#signatures(old, each, flow, `${at}()`));
        changes.push(...(results.sort((x, y) => x.length - y.length)[0] ?? [`${at}: ${kind} signature removed`]));
      }
    }
    return changes;
  }

  #signatures(before: Signature, current: Signature, flow: Flow, at: string): readonly string[] {
    const now = renamed(current, current.generic, before.generic);
    const isIgnored = (flow === "out" ? before : now).returns === "void";
    return [
      ...this.#typeParameters(before.generic, current.generic, at),
      ...this.#parameters(before, now, flow === "in" ? "out" : "in", at),
      ...(isIgnored ? [] : this.shapes(before.returns, now.returns, flow, `${at} result`)),
    ];
  }

  #parameters(before: Parameters, now: Parameters, flow: Flow, at: string): readonly string[] {
    if (flow === "in" && now.min > before.min) return [`${at}: parameter ${now.min} is required now`];
    if (flow === "out" && now.min < before.min) return [`${at}: parameter ${before.min} is optional or removed`];
    if (now.of.length < before.of.length) return [`${at}: parameter ${before.of.length} removed`];
    const changes = before.of.flatMap((old, i) => this.shapes(old, now.of[i]!, flow, `${at} parameter ${i + 1}`));
    if (before.rest === undefined) return changes;
    if (now.rest === undefined || now.of.length > before.of.length) return [`${at}: rest parameter removed or moved`];
    return [...changes, ...this.shapes(before.rest, now.rest, flow, `${at} rest parameter`)];
  }

  #typeParameters(before: Generic = [], now: Generic = [], at: string): readonly string[] {
    if (now.length < before.length) return [`${at}: type parameter removed`];
    return now.flatMap(({ name, bound = "unknown", hasDefault }, i) => {
      const old = before[i];
      if (!hasDefault && (old === undefined || old.hasDefault)) return [`${at}: type parameter ${name} is required`];
      if (old === undefined) return [];
      return this.shapes(old.bound ?? "unknown", renamed(bound, now, before), "in", `${at} bound of ${old.name}`);
    });
  }
}

type Generic = readonly TypeParameter[];

function has<Key extends string>(shape: Shape, key: Key): shape is Extract<Shape, Record<Key, unknown>> {
  return typeof shape === "object" && key in shape;
}

function isMembers(shape: Shape): shape is Members {
  return typeof shape === "object" && !["ref", "lib", "or", "and", "tuple"].some((key) => key in shape);
}

/** Replaces a reference by its definition. */
function expand(shape: Shape, api: Api): Shape {
  if (!has(shape, "ref")) return shape;
  const { is, generic = [] } = api.types[shape.ref]!;
  return expand(substitute(is, new Map(generic.map(({ name }, i) => [name, shape.args?.[i] ?? name]))), api);
}

function renamed<T>(value: T, from: Generic = [], to: Generic = []): T {
  return substitute(value, new Map(from.map(({ name }, i) => [name, to[i]?.name ?? name])));
}

function substitute<T>(value: T, shapes: ReadonlyMap<string, Shape>): T {
  if (shapes.size === 0) return value;
  const replace = (key: string, inner: unknown): unknown =>
    typeof inner === "string" && key !== "name" ? (shapes.get(inner) ?? inner) : inner;
  return JSON.parse(JSON.stringify(value), replace) as T;
}

function variants(shape: Shape, api: Api): readonly Shape[] {
  const expanded = expand(shape, api);
  if (expanded === "boolean") return ["false", "true"];
  return has(expanded, "or") ? expanded.or.flatMap((each) => variants(each, api)) : [shape];
}

type Property = { readonly shape: Shape; readonly isOptional: boolean };

function properties({ props = {} }: Members): ReadonlyMap<string, Property> {
  return new Map(
    Object.entries(props).map(([key, shape]) => [key.replace(/\?$/, ""), { shape, isOptional: key.endsWith("?") }]),
  );
}

function isLiteral(shape: Shape | undefined): shape is string {
  return typeof shape === "string" && /^(["\d-]|true$|false$)/.test(shape);
}

function tags({ props = {} }: Members): readonly (readonly [string, Shape])[] {
  return Object.entries(props).filter(([, shape]) => isLiteral(shape));
}

/** The kind of union that a variant may be added to; null if it may be added to none. */
function openKind(shape: Shape): string | null {
  if (isLiteral(shape)) return typeof JSON.parse(shape);
  return isMembers(shape) && tags(shape).length > 0 ? "tagged" : null;
}

function isScalarKept(before: Shape, now: Shape, flow: Flow): boolean {
  const [source, target] = flow === "out" ? [now, before] : [before, now];
  return source === target || target === "unknown" || (isLiteral(source) && typeof JSON.parse(source) === target);
}

const SUPERTYPES: { readonly [name: string]: readonly string[] } = {
  Array: ["ReadonlyArray", "Iterable"],
  ReadonlyArray: ["Iterable"],
  Map: ["ReadonlyMap"],
  Set: ["ReadonlySet", "Iterable"],
  Generator: ["Iterable"],
};

function isA(source: string, target: string): boolean {
  return source === target || (SUPERTYPES[source]?.includes(target) ?? false);
}

function show(shape: Shape): string {
  if (typeof shape === "string") return shape;
  if (has(shape, "ref")) return shape.ref;
  return has(shape, "lib") ? shape.lib : JSON.stringify(shape).slice(0, 80);
}

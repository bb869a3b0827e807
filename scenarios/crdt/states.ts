/**
 * Converts the internal state of a CRDT, or an operation on it, into plain data that can be compared and shown in
 * explanations.
 */
import { describeContents } from "../../checkers/crdt/contents.ts";
import { showCompactly } from "../../checkers/differences.ts";
import { Clock } from "../../systems/crdt/causal/clock.ts";
import { DotContext } from "../../systems/crdt/causal/dot-context.ts";
import { IdentifierList } from "../../systems/crdt/lists/identifier-list.ts";
import { continuesIdentifiers } from "../../systems/crdt/lists/identifier-run.ts";
import { LEVEL } from "../../systems/crdt/lists/identifier.ts";
import { OriginList } from "../../systems/crdt/lists/origin-list.ts";
import { continues, type OriginRun } from "../../systems/crdt/lists/origin-run.ts";
import type { MoveTree } from "../../systems/crdt/types/move-tree.ts";
import { FIRST_UNIT } from "../../systems/crdt-store/lists.ts";

type Run = Pick<OriginRun<unknown>, "actor" | "counter" | "length" | "content" | "isLive">;

/** Names of fields that only wrap another object. Their contents are inlined into the parent to shorten the output. */
const WRAPPERS = ["store", "entries"];

/**
 * Calls `decode` and returns the state as plain data. If decoding throws, as it may for the state of a buggy replica,
 * returns a string with the error.
 */
export function plainDecoded(decode: (() => unknown) | undefined): unknown {
  try {
    return plainState(decode?.());
  } catch (error) {
    return `undecodable: ${(error as Error).message}`;
  }
}

/**
 * Converts a CRDT state into plain data, such that equal states give equal results however they were built. Omits empty
 * collections, and fields that repeat `key`, the map key under which `value` is stored.
 */
export function plainState(value: unknown, key?: string): unknown {
  if (typeof value === "string") return value.charCodeAt(0) >= FIRST_UNIT ? elementsOf(value) : abridged(value);
  if (typeof value !== "object" || value === null || ArrayBuffer.isView(value)) return value;
  if (value instanceof Clock) return new Map(value.entries.map(({ actor, counter }) => [actor, counter]));
  if (value instanceof DotContext) {
    const ranges = new Map<string, number[]>();
    value.forEachRange((actor, low, high) => ranges.set(actor, [...(ranges.get(actor) ?? []), low, high]));
    return ranges.size === 0 ? new Map() : describeContents(ranges).replaceAll("/", ":");
  }
  if (value instanceof OriginList) return plainState(originList(value));
  if (value instanceof IdentifierList) return plainState(identifierList(value));
  if (Array.isArray(value)) return value.map((each) => plainState(each));
  if (value instanceof Set) return new Set([...value].map((each) => plainState(each)));
  // Unwrap the holder that `decodingService` puts around a state.
  if ("changeCount" in value && "state" in value) return plainState(value.state);
  const entries = value instanceof Map ? [...value] : Object.entries(value);
  if (entries.length === 2 && "actor" in value && "counter" in value) return `${value.actor}:${value.counter}`;
  if ("hasEffect" in value) return moveText(value as MoveTree<string>["log"][number]);
  const fields = entries.flatMap(([name, each]): (readonly [string, unknown])[] => {
    const plain = plainState(each, value instanceof Map ? name : undefined);
    if (plain instanceof Map && WRAPPERS.includes(name)) return [...plain];
    const isEmpty = (plain as { readonly size?: number } | null)?.size === 0;
    return isEmpty || (each === key && each !== undefined) ? [] : [[abridged(String(name)), plain]];
  });
  return new Map(fields);
}

function moveText({ op, hasEffect, before }: MoveTree<string>["log"][number]): string {
  const effect = !hasEffect ? " (skipped)" : before === null ? "" : ` (from ${before.parent})`;
  return `${op.child} under ${op.parent} as ${op.meta} at time ${op.time} of ${op.actor}${effect}`;
}

/** Shortens each word of 25 or more characters, such as a hash or a long key, to its first 4 and last 7 characters. */
export function abridged(text: string): string {
  return text.replace(/\w{25,}/g, (word) => `${word.slice(0, 4)}…${word.slice(-7)}`);
}

/**
 * Formats a value on one line of at most `lengthMax` characters. Quotes are dropped, because the workloads' keys and
 * members do not need them.
 */
export function shown(value: unknown, lengthMax: number = Number.POSITIVE_INFINITY): string {
  const text = abridged(showCompactly(value, Number.POSITIVE_INFINITY)).replace(/\\?"/g, "");
  return text.length > lengthMax ? `${text.slice(0, lengthMax - 1)}…` : text;
}

/**
 * Describes every field in which two plain states differ, or returns "" if they are equal. Unlike the differences in a
 * violation, the text is not truncated.
 */
export function differences(a: unknown, b: unknown, sides: readonly [string, string], path = "the state"): string {
  if (shown(a) === shown(b)) return "";
  if (a instanceof Map && b instanceof Map)
    return [...new Set([...a.keys(), ...b.keys()])]
      .map((name) => differences(a.get(name), b.get(name), sides, `${path}.${name}`.replace("the state.", "")))
      .filter((text) => text !== "")
      .join("; ");
  const [x = [], y = []] = [a, b].map((list) =>
    Array.isArray(list) || list instanceof Set ? [...list].map((each) => shown(each)) : [],
  );
  const own = [x.filter((item) => !y.includes(item)), y.filter((item) => !x.includes(item))];
  const parts = own.flatMap((items, i) => (items.length === 0 ? [] : `[${items.join(", ")}] only ${sides[i]}`));
  if (parts.length > 0) return `${path} has ${parts.join(", and ")}`;
  const at = x.findIndex((item, i) => item !== y[i]);
  const [actual, expected] = at < 0 ? [shown(a), shown(b)] : [x[at], y[at]];
  return `${path}${at < 0 ? "" : `[${at}]`} is ${actual} ${sides[0]}, but ${expected ?? "absent"} ${sides[1]}`;
}

function originList(list: OriginList<unknown>): object {
  const { rule, deleted } = list;
  const idOf = (actor: number, counter: number, none: string): string =>
    actor < 0 ? none : `${list.actors()[actor]}:${counter}`;
  const textsOf = (runs: Iterable<OriginRun<unknown>>): string[] =>
    runTexts(
      runs,
      list.actors(),
      (a, b) => continues(a, b, rule),
      ({ leftActor, leftCounter, rightActor, rightCounter, stamp }) =>
        `left ${idOf(leftActor, leftCounter, "start")}, ${rule === "rga" ? `stamp ${stamp}` : `right ${idOf(rightActor, rightCounter, "end")}`}`,
    );
  const nextStamp = rule === "rga" ? list.prepareInsert("", 0, null).stamp : undefined;
  return { runs: textsOf(list.runs()), waiting: new Set(textsOf(list.pending())), deleted, nextStamp };
}

function identifierList(list: IdentifierList<unknown>): object {
  const names = list.actors();
  const runs = runTexts(list.runs(), names, continuesIdentifiers, ({ prefix, digit }) => {
    const levels = prefix.flatMap((at, i) =>
      i % LEVEL > 0 ? [] : `${at} of ${names[prefix[i + 1]!]}:${prefix[i + 2]}`,
    );
    return `position ${[...levels, digit].join(" > ")}`;
  });
  return { runs, seen: list.seen };
}

/**
 * Formats each run of list elements, as in "3 4 (id n2#1:1-2, left start, right end)". Adjacent runs that were split in
 * memory are joined again.
 */
function runTexts<R extends Run>(
  runs: Iterable<R>,
  actors: readonly string[],
  isContinued: (a: R, b: R) => boolean,
  placeOf: (run: R) => string,
): string[] {
  const groups: R[][] = [];
  for (const run of runs) {
    const last = groups.at(-1)?.at(-1);
    if (last?.isLive === run.isLive && isContinued(last, run)) groups.at(-1)!.push(run);
    else groups.push([run]);
  }
  return groups.map((group) => {
    const first = group[0]!;
    const last = group.at(-1)!;
    const end = last.counter + last.length - 1;
    const texts = group.flatMap(({ content }) => elementsOf(content)).map((element) => shown(element));
    const elements = first.isLive ? texts.join(" ") : "deleted";
    const id = `${actors[first.actor]}:${first.counter}${end === first.counter ? "" : `-${end}`}`;
    return `${elements} (id ${id}, ${placeOf(first)})`;
  });
}

/**
 * Converts a text back into its element numbers, since a text store encodes each element as one character. Returns
 * other content unchanged.
 */
function elementsOf(content: unknown): unknown {
  return typeof content === "string" ? content.split("").map((unit) => unit.charCodeAt(0) - FIRST_UNIT) : content;
}

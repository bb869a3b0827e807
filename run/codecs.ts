/**
 * Reports a message that its codec alters or rejects, which would otherwise be visible only through its consequences.
 */
import { ALLOWING } from "./production-limits.ts";
import { showCompactly } from "../checkers/differences.ts";
import { compareText } from "../checkers/values.ts";
import type { Run } from "./run.ts";

/**
 * One message in this many gets a round trip through its codec, as does every message with a new shape. The period is
 * prime, so that it does not align with a protocol's cycle.
 */
const SAMPLE_PERIOD = 101;
const FORM_DEPTH = 4;

type Fields = { readonly [key: string]: unknown };

export function checkCodecs({ control: { network, world }, scenario, warnings }: Run): void {
  // Skip upgrade tests, in which an older version drops new fields by design.
  if (scenario.upgrade !== undefined) return;
  /** The hashes of the field shapes seen so far, by message type. The value is null once the type has been reported. */
  const known = new Map<string, Set<number> | null>();
  let count = 0;
  network.checkCodecsWith((host, type, message, sender, receiver) => {
    if (!known.has(type)) known.set(type, new Set());
    const forms = known.get(type);
    if (!forms) return;
    const before = forms.size;
    addForms(forms, message, 0, FORM_DEPTH);
    if (++count % SAMPLE_PERIOD !== 0 && forms.size === before) return;
    let change: string | null;
    try {
      const bytes = sender.encode(message);
      change = bytes === message ? null : changeIn(message, receiver.decode(new Uint8Array(bytes)), []);
    } catch (error) {
      change = ` makes it throw ${error}`;
    }
    if (change === null) return;
    known.set(type, null);
    const problem = `the codec cannot carry a message of type ${type}: message${change}`;
    if (scenario.hasProductionLimits === false) return void warnings.add(problem);
    const details = `${problem} (${ALLOWING})`;
    const property = "codec-round-trip";
    world.trace("property.violated", host, { property, details });
    // Record the violation without stopping the run, so that this check does not change the run's digest.
    world.properties.violations.push({ property, host, timeUs: world.nowUs, eventIndex: world.eventCount, details });
  });
}

/** Adds to `forms` a hash of each field's path, type and magnitude. That costs far less than encoding the message. */
function addForms(forms: Set<number>, value: unknown, place: number, depth: number): void {
  forms.add((place + formOf(value)) & 0xfff_ffff);
  if (typeof value !== "object" || value === null || depth === 0 || ArrayBuffer.isView(value)) return;
  if (Array.isArray(value)) addForms(forms, value.at(-1), inner(place, 1), depth - 1);
  else
    for (const key in value)
      addForms(forms, (value as Fields)[key], inner(place, key.length * 128 + key.charCodeAt(0)), depth - 1);
}

/**
 * Returns the hash of the path to a field or array item. `place` is the hash of the parent's path, and `step` stands
 * for the field's name or the item.
 */
function inner(place: number, step: number): number {
  return Math.imul(place + step, 0x9e37_79b1);
}

function formOf(value: unknown): number {
  if (typeof value === "string") return Math.clz32(value.length) >> 3;
  if (typeof value !== "number") return value === undefined ? 5 : value === null ? 6 : 16 + classOf(value).length;
  return value === value >>> 0
    ? 7 + (Math.clz32(value) >> 3)
    : Number.isInteger(value)
      ? 12
      : Number.isFinite(value)
        ? 13
        : 14;
}

/** Returns the name of a value's class. Reading a function's name is slow, so objects and arrays have a fast path. */
function classOf({ constructor: type }: NonNullable<unknown>): string {
  return type === Object ? "Object" : type === Array ? "Array" : (type?.name ?? "");
}

/**
 * Describes the first field that differs between the sent and the decoded value, or returns null. A decoder may add
 * fields, such as defaults.
 */
function changeIn(sent: unknown, got: unknown, parents: readonly unknown[]): string | null {
  if (sent === got || Object.is(sent, got) || parents.includes(sent)) return null;
  const changed = (): string => ` is ${shown(sent)}, but production delivers ${shown(got)}`;
  if (typeof sent !== "object" || sent === null || tagOf(sent) !== tagOf(got)) return changed();
  if (tagOf(sent) === "[object Object]") {
    const from = Object(sent);
    const to = Object(got);
    const path = [...parents, sent];
    for (const key of Object.keys(from)) {
      const change = changeIn(from[key], to[key], path);
      if (change !== null) return `.${key}${change}`;
    }
    const methods = from.constructor?.name === "Object" ? {} : (Object.getPrototypeOf(from) ?? {});
    return Object.getOwnPropertyNames(methods).every((name) => name in to) ? null : changed();
  }
  const from = itemsOf(sent);
  const to = itemsOf(Object(got));
  const path = [...parents, sent];
  if (from.length !== to.length) return changed();
  for (let i = 0; i < from.length; i++) {
    const change = changeIn(from[i], to[i], path);
    if (change !== null) return Array.isArray(sent) ? `[${i}]${change}` : changed();
  }
  return null;
}

/**
 * Returns the items of a collection for comparison. The entries of a set or map are sorted, since a codec may reorder
 * them.
 */
function itemsOf(value: object): ArrayLike<unknown> {
  if ("length" in value) return value as ArrayLike<unknown>;
  if (value instanceof ArrayBuffer) return new Uint8Array(value);
  const text = (item: unknown): string => showCompactly(item, Number.POSITIVE_INFINITY);
  if (!(Symbol.iterator in value)) return [text(value)];
  return [...(value as Iterable<unknown>)].sort((x, y) => compareText(text(x), text(y)));
}

const tagOf = (value: unknown): string => Object.prototype.toString.call(value);

function shown(value: unknown): string {
  const name = typeof value === "object" && value !== null ? `${value.constructor?.name ?? "Object"} ` : "";
  return value === undefined ? "undefined" : name + showCompactly(value, 20) + (typeof value === "bigint" ? "n" : "");
}

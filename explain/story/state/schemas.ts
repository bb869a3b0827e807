/**
 * Learns how each kind of observation behaves in a run: which fields name the step and its subject, which hold state,
 * and which only grow. Everything is inferred from the reports, so a system declares nothing.
 */
import { type Fields, partsOf } from "../../reruns/fields.ts";
import type { Report } from "../../reruns/recording.ts";

export type ObservationSchema = {
  /** The name of the field that holds a report's step or cause, such as "name" or "kind". Null if there is none. */
  readonly verb: string | null;
  /**
   * The name of the field that holds a report's subject, such as "key" or "peer", or null. A report is compared with
   * the previous report on the same subject.
   */
  readonly subject: string | null;
  /**
   * True if each report of this kind is a separate event rather than a snapshot of state, as when most fields change
   * every time.
   */
  readonly isEvent: boolean;
  /**
   * True if this kind of observation logs each input of a host. It then accompanies most steps, and repeats what their
   * other reports say.
   */
  readonly isInputLog: boolean;
  /** Transient fields: those that appear in only some reports, or are the arguments of a named step. */
  readonly passing: ReadonlySet<string>;
  /** Fields that keep their value in most reports. */
  readonly steady: ReadonlySet<string>;
  /** Numeric fields that almost never decrease. */
  readonly growing: ReadonlySet<string>;
  /** Uninformative fields, which are not printed: the host's own name or boot number, the time, or a constant. */
  readonly silent: ReadonlySet<string>;
};

/** Names of fields that give the reason for a state change. The other names in VERBS give the type of an event. */
const VERBS_OF_STATE: readonly string[] = ["name", "step", "cause"];
const VERBS: readonly string[] = [...VERBS_OF_STATE, "kind", "type", "event", "action", "stage"];
const SUBJECTS: readonly string[] = ["key", "peer", "about"];
const OF_HOST: readonly string[] = ["host", "incarnation", "atUs", "timeUs", "nowUs"];
/** Minimum number of reports before an unchanging field is treated as a constant and hidden. */
const CONSTANT_MIN = 10;

type Observation = Report & { readonly fields: Fields };

export function inferSchemas(reports: readonly Report[]): ReadonlyMap<string, ObservationSchema> {
  const observations = reports.filter((report): report is Observation => report.fields !== null);
  const stepsIn = (some: readonly Report[]): number => new Set(some.map(({ event }) => event)).size;
  const steps = stepsIn(observations);
  const kinds = [...groupedBy(observations, ({ kind }) => kind)];
  return new Map(kinds.map(([kind, all]) => [kind, inferSchema(all, kinds.length > 1 && stepsIn(all) > steps * 0.4)]));
}

export function groupedBy<T>(items: readonly T[], keyOf: (item: T) => string): ReadonlyMap<string, readonly T[]> {
  const groups = new Map<string, T[]>();
  for (const item of items) {
    const group = groups.get(keyOf(item));
    if (group === undefined) groups.set(keyOf(item), [item]);
    else group.push(item);
  }
  return groups;
}

export function isNumber(text: string | undefined): boolean {
  return text !== undefined && /^-?\d+(\.\d+)?$/.test(text);
}

/** True if `text` looks like an enumerated value, such as a role, as opposed to an id or a number. */
export function isWord(text: string | undefined): boolean {
  return text !== undefined && text !== "null" && /^[a-zA-Z][a-zA-Z_ -]*$/.test(text);
}

/**
 * Infers the behaviour of one kind of observation. `isCommon` is true if there are several kinds, and this kind occurs
 * in a large share of all steps.
 */
function inferSchema(reports: readonly Observation[], isCommon: boolean): ObservationSchema {
  const names = [...new Set(reports.flatMap(({ fields }) => Object.keys(fields)))];
  const ofHosts = [...groupedBy(reports, ({ host }) => host).values()];
  const isVerb = (name: string): boolean =>
    reports.filter(({ fields }) => isWord(fields[name])).length >= reports.length * 0.85;
  // In an observation that logs inputs, the field that names the step is nested in the input, as in `input.kind`.
  const inner = isCommon ? names.filter((name) => /^\w+\.(kind|type|name)$/.test(name)) : [];
  const verb = [...VERBS, ...inner].find(isVerb) ?? null;
  const input = verb !== null && inner.includes(verb) ? verb.slice(0, verb.indexOf(".") + 1) : null;
  const isOwn = (name: string): boolean =>
    OF_HOST.includes(name) || reports.every(({ host, fields }) => fields[name] === host);
  const isConstant = (name: string): boolean =>
    ofHosts.every((own) => own.every(({ fields }) => fields[name] === own[0]!.fields[name]));
  const isFixedNumber = (name: string): boolean => {
    const values = reports.flatMap(({ fields }) => fields[name] ?? []);
    return (
      values.length >= (partsOf(name).length > 2 ? 2 : CONSTANT_MIN) &&
      isNumber(values[0]) &&
      values.every((value) => value === values[0])
    );
  };
  const others = names.filter((name) => name !== verb && !isOwn(name));
  const subject =
    SUBJECTS.find((name) => others.includes(name)) ?? others.find((name) => isRecurring(ofHosts, name)) ?? null;
  const series = [...groupedBy(reports, ({ host, fields }) => `${host} ${fields[subject ?? ""]}`).values()];
  const counts = others.filter((name) => name !== subject).map((name) => ({ name, ...changesOf(series, name) }));
  // True for a field of a nullable object. Where that object is null, the report has a field with the object's own
  // name.
  const isOptional = (name: string): boolean =>
    names.some((other) => name.startsWith(`${other}.`) || name.startsWith(`${other}[`));
  const isList = (name: string): boolean => reports.every(({ fields }) => fields[name]?.startsWith("[") === true);
  const isAlways = (name: string): boolean =>
    reports.filter(({ fields }) => name in fields).length >= reports.length * 0.85;
  const isOfInput = (name: string): boolean =>
    input !== null && (name.startsWith(input) || !isAlways(name) || (!name.includes(".") && isList(name)));
  const passing = counts.filter(
    ({ name, ends, changes, pairs }) =>
      ends * 4 > pairs || isOptional(name) || isOfInput(name) || (verb === "name" && changes > pairs / 2),
  );
  const lasting = counts.filter((count) => !passing.includes(count));
  const varying = lasting.filter(({ changes }) => changes > 0);
  const isShapeless = counts.filter(({ name, ends }) => ends > 0 && !isOptional(name)).length > 2;
  const isEvent =
    verb === null ? isShapeless || areEvents(varying, isList) : input === null && !VERBS_OF_STATE.includes(verb);
  const isSilent = (name: string): boolean =>
    isOwn(name) ||
    (isEvent || isOfInput(name)
      ? isFixedNumber(name)
      : subject === null && reports.length >= CONSTANT_MIN && isConstant(name) && !isList(name));
  const named = (list: typeof counts): ReadonlySet<string> => new Set(list.map(({ name }) => name));
  return {
    verb,
    subject,
    isEvent,
    isInputLog: input !== null,
    passing: named(passing),
    steady: named(lasting.filter(({ name, changes, pairs }) => changes <= pairs / 2 || isList(name))),
    growing: named(lasting.filter(({ rises, falls }) => rises >= 3 && falls * 4 <= rises)),
    silent: new Set(names.filter(isSilent)),
  };
}

/**
 * Statistics of one field over consecutive reports. `pairs` counts the pairs whose second report has the field, and
 * `ends` those in which the field disappears.
 */
type Changes = { pairs: number; changes: number; rises: number; falls: number; ends: number };

/**
 * True if the varying fields suggest separate events rather than a state. A state changes in few fields at a time, and
 * its numbers do not oscillate. Lists and counters count as state.
 */
function areEvents(varying: readonly (Changes & { name: string })[], isList: (name: string) => boolean): boolean {
  if (varying.length === 0) return true;
  if (varying.every(({ name, rises, changes }) => isList(name) || rises >= changes * 0.75)) return false;
  const share = varying.reduce((sum, { changes, pairs }) => sum + changes / pairs, 0) / varying.length;
  const isRestless = varying.some(({ name, changes, pairs }) => changes > pairs * 0.8 && !/hash/i.test(name));
  return (
    (share > 0.45 && isRestless) ||
    varying.some(({ name, falls, pairs }) => falls > pairs * 0.12 && falls > 1 && !/hash/i.test(name))
  );
}

function changesOf(series: readonly (readonly Observation[])[], name: string): Changes {
  const count: Changes = { pairs: 0, changes: 0, rises: 0, falls: 0, ends: 0 };
  for (const reports of series)
    for (let i = 1; i < reports.length; i++) {
      const before = reports[i - 1]!.fields[name];
      const now = reports[i]!.fields[name];
      if (now === undefined && before !== undefined) count.ends++;
      if (now === undefined) continue;
      count.pairs++;
      if (before !== now) count.changes++;
      if (!isNumber(before) || !isNumber(now)) continue;
      if (Number(now) > Number(before)) count.rises++;
      if (Number(now) < Number(before)) count.falls++;
    }
  return count;
}

/**
 * True if field `name` holds ids, and hosts often return to an earlier id. Such a field is the subject of its reports.
 */
function isRecurring(ofHosts: readonly (readonly Observation[])[], name: string): boolean {
  let returns = 0;
  let total = 0;
  for (const reports of ofHosts) {
    const seen = new Set<string>();
    let last = "";
    for (const { fields } of reports) {
      const value = fields[name];
      if (value === undefined) continue;
      if (isNumber(value) || isWord(value) || /^(\[|\{|null$)/.test(value) || /hash/i.test(name)) return false;
      if (value !== last && seen.has(value)) returns++;
      seen.add(value);
      last = value;
      total++;
    }
  }
  return returns > 0 && returns >= total * 0.15;
}

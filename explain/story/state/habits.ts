/**
 * How each kind of observation behaves in a run: which fields name the step and its subject, which are state, and which
 * only grow. Everything is learned from the reports, so a system declares nothing.
 */
import type { Fields } from "../../reruns/fields.ts";
import type { Report } from "../../reruns/recording.ts";

export type Habit = {
  /** The field that says which step or cause a report is of. */
  readonly verb: string | null;
  /** The field that says what a report is about. A report is compared with the last one about the same thing. */
  readonly subject: string | null;
  /** Most fields change from one report to the next: each report is an event of its own, not a state. */
  readonly isEvent: boolean;
  /** It logs each input of a host, so it accompanies most steps and repeats what their other reports say. */
  readonly isInputLog: boolean;
  /** Fields that belong to a single report: they come and go, or are the arguments of a named step. */
  readonly passing: ReadonlySet<string>;
  /** Fields that keep their value in most reports. */
  readonly steady: ReadonlySet<string>;
  /** Numbers that almost never fall while the host runs. */
  readonly growing: ReadonlySet<string>;
  /** Fields that say nothing: the host's own name or boot, the time, or one value throughout. */
  readonly silent: ReadonlySet<string>;
};

/** These say why a state changed, and the others what kind of event a report is. */
const VERBS_OF_STATE: readonly string[] = ["name", "step", "cause"];
const VERBS: readonly string[] = [...VERBS_OF_STATE, "kind", "type", "event", "action", "stage"];
const SUBJECTS: readonly string[] = ["key", "peer", "about"];
const OF_HOST: readonly string[] = ["host", "incarnation", "atUs", "timeUs", "nowUs"];
/** With fewer reports, a field that never changes may still be news. */
const CONSTANT_MIN = 10;

type Observation = Report & { readonly fields: Fields };

export function habitsOf(reports: readonly Report[]): ReadonlyMap<string, Habit> {
  const observations = reports.filter((report): report is Observation => report.fields !== null);
  const stepsIn = (some: readonly Report[]): number => new Set(some.map(({ event }) => event)).size;
  const steps = stepsIn(observations);
  const kinds = [...groupedBy(observations, ({ kind }) => kind)];
  return new Map(kinds.map(([kind, all]) => [kind, habitOf(all, kinds.length > 1 && stepsIn(all) > steps * 0.4)]));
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

/** A value from a small vocabulary, such as a role, as opposed to a name or a number. */
export function isWord(text: string | undefined): boolean {
  return text !== undefined && text !== "null" && /^[a-zA-Z][a-zA-Z_ -]*$/.test(text);
}

/** `isCommon`: the kind is one of several, and is reported in a large share of all steps. */
function habitOf(reports: readonly Observation[], isCommon: boolean): Habit {
  const names = [...new Set(reports.flatMap(({ fields }) => Object.keys(fields)))];
  const ofHosts = [...groupedBy(reports, ({ host }) => host).values()];
  const isVerb = (name: string): boolean =>
    reports.filter(({ fields }) => isWord(fields[name])).length >= reports.length * 0.85;
  // In a log of inputs the verb is a part of the input: `input.kind`.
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
      values.length >= (name.split(".").length > 2 ? 2 : CONSTANT_MIN) &&
      isNumber(values[0]) &&
      values.every((value) => value === values[0])
    );
  };
  const others = names.filter((name) => name !== verb && !isOwn(name));
  const subject =
    SUBJECTS.find((name) => others.includes(name)) ?? others.find((name) => isRecurring(ofHosts, name)) ?? null;
  const series = [...groupedBy(reports, ({ host, fields }) => `${host} ${fields[subject ?? ""]}`).values()];
  const counts = others.filter((name) => name !== subject).map((name) => ({ name, ...changesOf(series, name) }));
  // An object that is null in some reports has a field of its own name there.
  const isOptional = (name: string): boolean => names.some((other) => name.startsWith(`${other}.`));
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

/** Over the `pairs` of consecutive reports that end with the field; `ends`: how often the next report lacks it. */
type Changes = { pairs: number; changes: number; rises: number; falls: number; ends: number };

/** A state changes in few fields at a time, and its numbers do not go up and down. Lists and counters are states. */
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

/** The field holds names, and a host often comes back to one that it has had before. */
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

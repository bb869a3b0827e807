/**
 * Extracts the new information from each observation: the step that it names, its arguments, and the fields that
 * changed.
 */
import type { TraceRecord } from "../../../sim/trace.ts";
import { type Fields, partsOf } from "../../reruns/fields.ts";
import type { Report } from "../../reruns/recording.ts";
import { type ObservationSchema, isNumber, isWord } from "./schemas.ts";

export type Detail = {
  readonly name: string;
  readonly value: string;
  /** The field's previous value. Null if this detail is not a state change. */
  readonly before: string | null;
  /** True if the field appears in a report of state, but is transient rather than part of that state. */
  readonly isMinor?: boolean;
  /** True if the value is zero, or the same as in the host's previous report of this kind. */
  readonly isUsual?: boolean;
};

/**
 * The category of a fact:
 * - "notice": a mark, a log line, a crash or a restart.
 * - "change": state has changed.
 * - "event": an observation that is not state.
 * - "step": a named step that changed nothing.
 */
export type Sort = "notice" | "change" | "event" | "step";

export type Fact = {
  /** A key that identifies recurrences: facts with the same label are the same kind of occurrence. */
  readonly label: string;
  /** The heading that is printed before the details. It may be empty. */
  readonly head: string;
  readonly details: readonly Detail[];
  readonly sort: Sort;
  /** True if the heading is informative without details, rather than only the name of a state. */
  readonly isNamed: boolean;
  /** True if the heading is the name of a protocol step. */
  readonly isStep: boolean;
  /**
   * True if the fact comes from an observation that logs a host's inputs. It is shown only if the step has no other
   * facts.
   */
  readonly isInput: boolean;
  /** The trace position that the fact came from. For an observation or mark, it lies between two records. */
  readonly at?: number;
  readonly report?: Report;
  readonly record?: TraceRecord;
};

const EMPTY: readonly string[] = ["", "null", "[]", "{}", "false"];

export function notice(label: string, head: string): Fact {
  return { label, head, details: [], sort: "notice", isNamed: true, isStep: false, isInput: false };
}

/**
 * Converts a run's observations and marks into facts, by comparing each with the host's previous one. They must be read
 * in order. Previous values are remembered across restarts.
 */
export class FactReader {
  readonly #schemas: ReadonlyMap<string, ObservationSchema>;
  readonly #last: Map<string, Fields> = new Map();

  constructor(schemas: ReadonlyMap<string, ObservationSchema>) {
    this.#schemas = schemas;
  }

  /**
   * Returns the fact in a report. Returns null if the report repeats an unchanged state, or is a mark of the simulator.
   */
  read({ host, kind, fields }: Report): Fact | null {
    // Skip the simulator's own `net.` and `disk.` marks, which the description of the fault already covers.
    if (fields === null) return /^(net|disk)\./.test(kind) ? null : notice(kind, kind);
    const schema = this.#schemas.get(kind)!; // The schemas were inferred from these reports, so each kind has one.
    const verb = schema.verb === null ? undefined : fields[schema.verb];
    const subject = schema.subject === null ? undefined : fields[schema.subject];
    const key = JSON.stringify([host, kind, subject]);
    const last = this.#last.get(key);
    this.#last.set(key, fields);
    const details = detailsOf(fields, last, schema);
    if (!schema.isEvent && verb === undefined && details.length === 0 && last !== undefined) return null;
    const switched = details.filter(
      ({ before, value }) => before !== null && before !== "none" && isWord(before) && isWord(value),
    );
    const fallen = details.filter((detail) => isFall(detail, schema));
    const label = [kind, verb, ...switched.map(({ value }) => value), ...fallen.map(({ name }) => `${name} falls`)];
    const words = [schema.verb === "name" ? undefined : kind, verb, subject];
    const isChange = details.some(({ before }) => before !== null);
    return {
      label: label.filter((word) => word !== undefined).join(" "),
      head: words.filter((word) => word !== undefined && word !== "").join(" "),
      details,
      sort: schema.isEvent ? "event" : isChange || last === undefined ? "change" : "step",
      isNamed: schema.isEvent || verb !== undefined || subject !== undefined,
      isStep: schema.verb === "name",
      isInput: schema.isInputLog,
    };
  }

  /** Returns the rarely changing fields of the state that `host` last reported. */
  stateOf(host: string): readonly Detail[] {
    const state = new Map<string, Detail>();
    for (const [kind, schema] of this.#schemas) {
      const fields =
        schema.isEvent || schema.isInputLog ? undefined : this.#last.get(JSON.stringify([host, kind, undefined]));
      for (const [name, value] of Object.entries(fields ?? {}))
        if (schema.steady.has(name) && isShown(name, value, schema) && !EMPTY.includes(value) && !isHash(name))
          state.set(name, { name, value, before: null });
    }
    return [...state.values()];
  }
}

function isFall({ name, before, value }: Detail, { growing, isEvent }: ObservationSchema): boolean {
  return !isEvent && growing.has(name) && before !== null && Number(value) < Number(before);
}

export function isHash(name: string): boolean {
  return /hash|checksum|digest/i.test(name);
}

/**
 * True if a field is worth printing. Binary text and epoch timestamps are not, since they are long and uninformative.
 */
function isShown(name: string, value: string, { verb, subject, silent }: ObservationSchema): boolean {
  if (/\p{Cc}/u.test(value.replaceAll("\n", ""))) return false;
  return name !== verb && name !== subject && !silent.has(name) && !(name.endsWith("Us") && value.length > 12);
}

function detailsOf(fields: Fields, last: Fields | undefined, schema: ObservationSchema): readonly Detail[] {
  const details: Detail[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (!isShown(name, value, schema)) continue;
    const before = last?.[name];
    const isPassing = schema.passing.has(name);
    if (schema.isEvent || isPassing) {
      if (!EMPTY.includes(value))
        details.push({
          name,
          value,
          before: null,
          isMinor: isPassing && !schema.isEvent,
          isUsual: value === "0" || value === before,
        });
    } else if (before !== value && (before !== undefined || !EMPTY.includes(value)))
      details.push({ name, value, before: before ?? (last === undefined ? null : "none") });
  }
  if (!schema.isEvent && last !== undefined)
    for (const [name, before] of Object.entries(last))
      if (!(name in fields) && schema.steady.has(name) && schema.growing.has(name) && isNumber(before))
        details.push({ name, value: "0", before });
  return [...details.filter(({ name }) => !isHash(name)), ...details.filter(({ name }) => isHash(name))];
}

/** Formats a field or its change, such as "term 1→2", "active +n3 -n1" or "index 9". */
export function detailText({ name: path, value, before }: Detail): string {
  const name = partsOf(path).slice(-2).join("").replace(/^\./, "");
  const brief = (text: string): string => (isHash(name) ? text.slice(0, 6) : text.replace(/ \w*hash:\w+/gi, ""));
  if (before === null) return name === "value" ? brief(value) : `${name} ${brief(value)}`;
  const old = itemsOf(before);
  const now = itemsOf(value);
  if (before.length + value.length <= 24) return `${name} ${brief(before) || '""'}→${brief(value) || '""'}`;
  if (old === null || now === null) return `${name} ${differingText(brief(before), brief(value))}`;
  const added = now.filter((item) => !old.includes(item)).map((item) => `+${item}`);
  const removed = old.filter((item) => !now.includes(item)).map((item) => `-${item}`);
  // If a list of objects kept its length, the objects were updated, so show only their new versions.
  if (value.startsWith("[{") && added.length === removed.length)
    return `${name} ${brief(added.join(" ").replaceAll("+{", "{"))}`;
  return `${name} ${brief([...added, ...removed].join(" ")) || "reordered"}`;
}

/** Formats the change of a text without the words at its start and end that stayed the same. */
function differingText(before: string, after: string): string {
  const [old, now] = [before.split(" "), after.split(" ")];
  const from = Math.max(
    0,
    now.findIndex((word, i) => word !== old[i]),
  );
  const end = Math.max(
    0,
    now
      .slice(from)
      .reverse()
      .findIndex((word, i) => word !== old.slice(from).at(-1 - i)),
  );
  const middleOf = (words: readonly string[]): string => words.slice(from, words.length - end).join(" ") || '""';
  return `${from > 0 ? "… " : ""}${middleOf(old)}→${middleOf(now)}${end > 0 ? " …" : ""}`;
}

function itemsOf(list: string): readonly string[] | null {
  return list.startsWith("[") ? (list.slice(1, -1).match(/\{(?:[^{}]|\{[^{}]*\})*\}|[^\s{}]+/g) ?? []) : null;
}

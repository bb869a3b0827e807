/** What one report says that is news: the step that it names, and the fields that changed or that belong to it. */
import type { TraceRecord } from "../../../sim/trace.ts";
import type { Fields } from "../../reruns/fields.ts";
import type { Report } from "../../reruns/recording.ts";
import { type Habit, isNumber, isWord } from "./habits.ts";

export type Detail = {
  readonly name: string;
  readonly value: string;
  /** The value that the state had before; null if this is no change of state. */
  readonly before: string | null;
  /** It accompanies a state, and is no part of it. */
  readonly isMinor?: boolean;
  /** It is zero, or as in the host's last report of the kind. */
  readonly isUsual?: boolean;
};

/**
 * "notice": a mark, a log line, a crash or a restart. "fall": a number that grows has fallen. "switch": a role or
 * the like has changed. "change": other state has. "event": an observation that is no state. "step": only a name.
 */
export type Sort = "notice" | "fall" | "switch" | "change" | "event" | "step";

export type Fact = {
  /** Facts with one label are the same thing happening again. */
  readonly label: string;
  /** The words before the details; may be empty. */
  readonly head: string;
  readonly details: readonly Detail[];
  readonly sort: Sort;
  /** The head alone says something: it is more than the name of a state. */
  readonly isNamed: boolean;
  /** The head is the name of a step of the protocol. */
  readonly isStep: boolean;
  /** It is from a log of inputs, and is told only where the step has nothing else to say. */
  readonly isInput: boolean;
  /** Where it was read from. A report comes before the record at its `at`. */
  readonly at?: number;
  readonly report?: Report;
  readonly record?: TraceRecord;
};

const EMPTY: readonly string[] = ["", "null", "[]", "{}", "false"];

export function notice(label: string, head: string): Fact {
  return { label, head, details: [], sort: "notice", isNamed: true, isStep: false, isInput: false };
}

/** Reads the reports of a run in their order. What a host last reported is remembered across its restarts. */
export class FactReader {
  readonly #habits: ReadonlyMap<string, Habit>;
  readonly #last: Map<string, Fields> = new Map();

  constructor(habits: ReadonlyMap<string, Habit>) {
    this.#habits = habits;
  }

  /** Null: it reports the same state again. */
  read({ host, kind, fields }: Report): Fact | null {
    // The simulator's own marks say what a fault hit, which is told with the fault.
    if (fields === null) return /^(net|disk)\./.test(kind) ? null : notice(kind, kind);
    const habit = this.#habits.get(kind)!; // the habits are of these reports
    const verb = habit.verb === null ? undefined : fields[habit.verb];
    const subject = habit.subject === null ? undefined : fields[habit.subject];
    const key = JSON.stringify([host, kind, subject]);
    const last = this.#last.get(key);
    this.#last.set(key, fields);
    const details = detailsOf(fields, last, habit);
    if (!habit.isEvent && verb === undefined && details.length === 0 && last !== undefined) return null;
    const switched = details.filter(
      ({ before, value }) => before !== null && before !== "none" && isWord(before) && isWord(value),
    );
    const fallen = details.filter((detail) => isFall(detail, habit));
    const label = [kind, verb, ...switched.map(({ value }) => value), ...fallen.map(({ name }) => `${name} falls`)];
    const words = [habit.verb === "name" ? undefined : kind, verb, subject];
    const isChange = details.some(({ before }) => before !== null);
    const plain = habit.isEvent ? "event" : isChange || last === undefined ? "change" : "step";
    return {
      label: label.filter((word) => word !== undefined).join(" "),
      head: words.filter((word) => word !== undefined && word !== "").join(" "),
      details,
      sort: fallen.length > 0 ? "fall" : switched.length > 0 ? "switch" : plain,
      isNamed: habit.isEvent || verb !== undefined || subject !== undefined,
      isStep: habit.verb === "name",
      isInput: habit.isInputLog,
    };
  }

  /** The steady fields of what the host last reported of its own state. */
  stateOf(host: string): readonly Detail[] {
    const state = new Map<string, Detail>();
    for (const [kind, habit] of this.#habits) {
      const fields =
        habit.isEvent || habit.isInputLog ? undefined : this.#last.get(JSON.stringify([host, kind, undefined]));
      for (const [name, value] of Object.entries(fields ?? {}))
        if (habit.steady.has(name) && isShown(name, value, habit) && !EMPTY.includes(value) && !isHash(name))
          state.set(name, { name, value, before: null });
    }
    return [...state.values()];
  }
}

function isFall({ name, before, value }: Detail, { growing, isEvent }: Habit): boolean {
  return !isEvent && growing.has(name) && before !== null && Number(value) < Number(before);
}

export function isHash(name: string): boolean {
  return /hash|checksum|digest/i.test(name);
}

/** Binary text and a time since 1970 fill a line and tell a reader nothing. */
function isShown(name: string, value: string, { verb, subject, silent }: Habit): boolean {
  if (/\p{Cc}/u.test(value.replaceAll("\n", ""))) return false;
  return name !== verb && name !== subject && !silent.has(name) && !(name.endsWith("Us") && value.length > 12);
}

function detailsOf(fields: Fields, last: Fields | undefined, habit: Habit): readonly Detail[] {
  const details: Detail[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (!isShown(name, value, habit)) continue;
    const before = last?.[name];
    const isPassing = habit.passing.has(name);
    if (habit.isEvent || isPassing) {
      if (!EMPTY.includes(value))
        details.push({
          name,
          value,
          before: null,
          isMinor: isPassing && !habit.isEvent,
          isUsual: value === "0" || value === before,
        });
    } else if (before !== value && (before !== undefined || !EMPTY.includes(value)))
      details.push({ name, value, before: before ?? (last === undefined ? null : "none") });
  }
  if (!habit.isEvent && last !== undefined)
    for (const [name, before] of Object.entries(last))
      if (!(name in fields) && habit.steady.has(name) && habit.growing.has(name) && isNumber(before))
        details.push({ name, value: "0", before });
  return [...details.filter(({ name }) => !isHash(name)), ...details.filter(({ name }) => isHash(name))];
}

/** "term 1→2", "active +n3 -n1", "index 9" */
export function detailText({ name: path, value, before }: Detail): string {
  const name = path.split(".").slice(-2).join(".");
  const brief = (text: string): string => (isHash(name) ? text.slice(0, 6) : text.replace(/ \w*hash:\w+/gi, ""));
  if (before === null) return name === "value" ? brief(value) : `${name} ${brief(value)}`;
  const old = itemsOf(before);
  const now = itemsOf(value);
  if (old === null || now === null || before.length + value.length <= 24)
    return `${name} ${brief(before) || '""'}→${brief(value) || '""'}`;
  const added = now.filter((item) => !old.includes(item)).map((item) => `+${item}`);
  const removed = old.filter((item) => !now.includes(item)).map((item) => `-${item}`);
  // Objects in a list of the same length were replaced by their new versions.
  if (value.startsWith("[{") && added.length === removed.length)
    return `${name} ${brief(added.join(" ").replaceAll("+{", "{"))}`;
  return `${name} ${brief([...added, ...removed].join(" ")) || "reordered"}`;
}

function itemsOf(list: string): readonly string[] | null {
  return list.startsWith("[") ? (list.slice(1, -1).match(/\{(?:[^{}]|\{[^{}]*\})*\}|[^\s{}]+/g) ?? []) : null;
}

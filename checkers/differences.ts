/**
 * Compares actual with expected values, so that a violation can name the objects involved and show the fields that
 * differ.
 */
import { compareText } from "./values.ts";

/** The actual and the expected value of one object. Both may be nested, with arrays, sets, maps and bytes. */
export type Difference = {
  /** The object's name, as the scenario's messages spell it: "entry 119", `key "k0"`. */
  readonly about: string;
  /** The value that was found. */
  readonly actual: unknown;
  /** The expected value. */
  readonly expected: unknown;
  /** Labels for the sources of the actual and the expected value: ["on disk", "in memory"], ["at n1", "at n2"]. */
  readonly sides?: readonly [actual: string, expected: string];
};

/**
 * The objects and values that a violation concerns. They are stored with the evidence in verdict.json, but are not part
 * of the failure's signature.
 */
export type Mismatch = {
  /**
   * The names of objects involved, besides those in `differences`. The explanation of the failure shows the last
   * changes of each object.
   */
  readonly about?: readonly string[];
  /** Actual and expected values. The report prints only the fields that differ. */
  readonly differences?: readonly Difference[];
  /**
   * Short, fixed descriptions of the anomalies, without hosts, values, times or counts. Campaigns group failures by
   * them.
   */
  readonly kinds?: readonly string[];
};

/** One field that differs. Long values are reduced to the part that differs. */
export type FieldDifference = {
  readonly about: string;
  /** A path such as `members.n2.status` or `entries[3]`; empty for the whole value. */
  readonly field: string;
  readonly actual: string;
  readonly expected: string;
  readonly sides?: readonly [actual: string, expected: string];
  /** The difference as one line of the report. */
  readonly text: string;
};

/** A snapshot of a Mismatch as plain data, so that later mutation of the compared values does not affect it. */
export type Comparison = Pick<Mismatch, "kinds"> & {
  readonly about: readonly string[];
  readonly differences: readonly FieldDifference[];
};

/**
 * A value as a tree, in which each node has its printed `text`. Set elements and field names are sorted, so equal
 * values have equal texts.
 */
type Tree = { readonly text: string; readonly items?: readonly Tree[]; readonly fields?: ReadonlyMap<string, Tree> };
type Found = { readonly field: string; readonly actual: string; readonly expected: string };

const ABSENT: Tree = { text: "absent" };
const DIFFERENCES_MAX = 5;
const VALUE_MAX = 72;
/** Maximum length, in characters, of a list that is printed whole. */
const LIST_MAX = 40;
const CONTEXT = 24;
const DEPTH_MAX = 16;

export function compare({ about = [], differences = [], kinds = [] }: Mismatch): Comparison {
  const fields = differences.flatMap(({ about: object, actual, expected, sides }) =>
    differing("", treeOf(actual), treeOf(expected)).map((found) => {
      const name = found.field === "" ? object : `${object}: ${found.field}`;
      const values =
        sides === undefined
          ? `${found.actual}, expected ${found.expected}`
          : `${found.actual} ${sides[0]}, but ${found.expected} ${sides[1]}`;
      return { about: object, ...found, ...(sides && { sides }), text: `${name} is ${values}` };
    }),
  );
  const shown = fields.slice(0, DIFFERENCES_MAX);
  const more = fields.length - shown.length;
  return {
    about: [...new Set([...differences.map((each) => each.about), ...about].map(String))],
    differences: shown.map((each) =>
      each === shown.at(-1) && more > 0 ? { ...each, text: `${each.text} (and ${more} more differences)` } : each,
    ),
    ...(kinds.length > 0 && { kinds: [...new Set(kinds)] }),
  };
}

/** Formats a value on one line, truncated to `lengthMax` characters. */
export function showCompactly(value: unknown, lengthMax: number = VALUE_MAX): string {
  return shortened(treeOf(value).text, lengthMax);
}

function differing(field: string, actual: Tree, expected: Tree): readonly Found[] {
  if (actual.text === expected.text) return [];
  if (actual.fields !== undefined && expected.fields !== undefined)
    return [...new Set([...actual.fields.keys(), ...expected.fields.keys()])].flatMap((name) =>
      differing(
        field === "" ? name : `${field}.${name}`,
        actual.fields!.get(name) ?? ABSENT,
        expected.fields!.get(name) ?? ABSENT,
      ),
    );
  const isList = actual.items !== undefined && expected.items !== undefined;
  if (Math.max(actual.text.length, expected.text.length) <= (isList ? LIST_MAX : VALUE_MAX))
    return [{ field, actual: actual.text, expected: expected.text }];
  if (isList) return differingItems(field, actual.items, expected.items);
  let at = 0;
  while (actual.text[at] === expected.text[at]) at++;
  const from = ({ text }: Tree): string => shortened(at > CONTEXT ? `…${text.slice(at - CONTEXT)}` : text, VALUE_MAX);
  return [{ field, actual: from(actual), expected: from(expected) }];
}

/**
 * Compares two long lists. Reports differences by position if items were changed or moved, and otherwise reports the
 * items that only one list has.
 */
function differingItems(field: string, actual: readonly Tree[], expected: readonly Tree[]): readonly Found[] {
  const extra = without(actual, expected);
  const missing = without(expected, actual);
  const moved = actual.flatMap((item, i) => (item.text === expected[i]?.text ? [] : [i]));
  if (actual.length === expected.length && (extra.length === 0 || moved.length === extra.length))
    return moved.flatMap((i) => differing(`${field}[${i}]`, actual[i]!, expected[i]!));
  const common = actual.length - extra.length;
  const listed = (own: readonly Tree[]): string => {
    const items = shortened(own.map(({ text }) => text).join(", "), VALUE_MAX);
    return `[${[items, common === 0 ? "" : `${common} in common`].filter((part) => part !== "").join(" and ")}]`;
  };
  if (listed(extra) !== listed(missing)) return [{ field, actual: listed(extra), expected: listed(missing) }];
  return differing(`${field}[${actual.indexOf(extra[0]!)}]`, extra[0]!, missing[0]!);
}

/** Returns `items` minus `others`, treating both as multisets. */
function without(items: readonly Tree[], others: readonly Tree[]): readonly Tree[] {
  const left = new Map<string, number>();
  for (const { text } of others) left.set(text, (left.get(text) ?? 0) + 1);
  return items.filter(({ text }) => {
    const count = left.get(text) ?? 0;
    left.set(text, count - 1);
    return count <= 0;
  });
}

/** Converts a value to a Tree. `path` lists the enclosing objects, to detect cycles and limit the depth. */
function treeOf(value: unknown, path: readonly unknown[] = []): Tree {
  if (value === undefined) return ABSENT;
  if (typeof value === "string") return { text: JSON.stringify(value) };
  if (typeof value !== "object" || value === null) return { text: String(value) };
  if (path.includes(value) || path.length >= DEPTH_MAX) return { text: "…" };
  const inner = (each: unknown): Tree => treeOf(each, [...path, value]);
  // Uses the type tag, because `instanceof` fails for values from a guest program, which runs in another realm.
  const type = Object.prototype.toString.call(value).slice(8, -1);
  if (type === "Date") return { text: JSON.stringify(value) };
  if (type === "Error") return { text: String(value) };
  if (type === "Uint8Array")
    return { text: `0x${Array.from(value as Uint8Array, (byte) => byte.toString(16).padStart(2, "0")).join("")}` };
  if (Array.isArray(value) || type === "Set") {
    const items = Array.from(value as Iterable<unknown>, inner);
    if (type === "Set") items.sort((x, y) => x.text.length - y.text.length || compareText(x.text, y.text));
    return { text: `[${items.map(({ text }) => text).join(", ")}]`, items };
  }
  const entries = type === "Map" ? [...(value as Map<unknown, unknown>)] : Object.entries(value);
  const nameOf = (key: unknown): string =>
    typeof key === "string" && /^[\w#/:@.-]+$/.test(key) ? key : inner(key).text;
  const fields = new Map(entries.flatMap(([key, each]) => (each === undefined ? [] : [[nameOf(key), inner(each)]])));
  const parts = [...fields].sort(([x], [y]) => compareText(x, y)).map(([name, { text }]) => `${name}: ${text}`);
  return { text: `{${parts.join(", ")}}`, fields };
}

function shortened(text: string, length: number): string {
  return text.length > length ? `${text.slice(0, length - 1)}…` : text;
}

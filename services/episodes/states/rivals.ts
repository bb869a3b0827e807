/** Proposes requests that may conflict with the request under test (A). The search keeps those that do. */
import type { PlainJson } from "../../../checkers/history.ts";
import { isObject } from "../../../checkers/states/noise.ts";
import { leavesOf } from "../../discovery/accounts.ts";
import { distinct } from "../../discovery/words.ts";
import { isWriteStep, methodOf, REFERENCE, referencesOf } from "../../flows/flow.ts";
import { jsonOrText } from "../../flows/session.ts";
import { conflicts, mayRead } from "../footprints.ts";
import type { Profile } from "../profile.ts";
import { areAlike, exchanging, type Lineage } from "./lineage.ts";
import {
  DAY_MS,
  fieldsOf,
  formOf,
  type Move,
  nameOf,
  numbersOf,
  renamed,
  renewed,
  tagOf,
  withDates,
  withFields,
  withNumbers,
  wordsIn,
} from "./moves.ts";

/**
 * A candidate for request B. `moves` are the steps that prepare B, followed by B itself. `a`, if present, replaces
 * request A. Candidates of the same `kind` are raced only if they behave differently.
 */
export type Rival = { readonly kind: string; readonly moves: readonly Move[]; readonly a?: Move };

/** A sequence of requests similar to request A. Returns the one with the number `count`, starting at 1. */
export type Series = (count: number) => Rival;

const OVERLAP_MS = 15 * 60_000;
/** Matches a value that looks like a member of an enumeration, as opposed to a generated value. */
export const SYMBOL: RegExp = /^(?:[A-Za-z][a-z_-]{0,23}|[A-Z_]{1,24})$/;
/** Maximum number of distinct values in a column that is treated as an enumeration. */
const SYMBOLS_MAX = 8;
const SIBLINGS_MAX = 10;

/** Returns series that repeat request A, with progressively more of its values changed. */
export function repetitionsOf(lineage: Lineage): Series[] {
  const { a } = lineage;
  const later = (count: number): Move => withDates(renewed(a, tagOf(count), wordsIn(a)), () => 7 * count * DAY_MS);
  const fresh = (count: number): Move => renewed(a, tagOf(count), lineage.ownWords(a));
  const changes = [
    (count: number) => renewed(a, tagOf(count)),
    fresh,
    later,
    (count: number) => withNumbers(fresh(count), numbersOf(a), (value) => value + count),
    (count: number) => withNumbers(fresh(count), numbersOf(a, "keys"), (value) => value + count),
  ];
  return changes.map((change, i) => (count) => ({ kind: i < 2 ? "again" : "values", moves: [change(count)] }));
}

/**
 * Returns series that repeat request A for a new object, or from a new account that shares all, one or none of the
 * objects.
 */
export function forksOf(lineage: Lineage): Series[] {
  const { a, objects, accounts } = lineage;
  const fork =
    (roots: readonly Move[], shared: readonly Move[]): Series =>
    (count) => ({ kind: roots.map(({ name }) => name).join(), moves: lineage.forked(roots, shared, tagOf(count)) });
  const signUps = accounts.map(([root]) => root!).filter((root) => lineage.ancestorsOf(a).has(root));
  return [
    ...objects.map((each) => fork([each], [])),
    ...signUps
      .toReversed()
      .flatMap((root) => [
        fork([root], lineage.relevant),
        ...objects.map((each) => fork([root], [each])),
        ...objects.slice(0, 1).map((each) => fork([root, each], objects.slice(1))),
        fork([root], []),
      ]),
  ].filter((series) => formOf(series(1).moves.at(-1)!) !== formOf(renewed(a, tagOf(1), lineage.ownWords(a))));
}

/**
 * Returns variants of request A: for other existing objects and accounts, and with other enum values, an overlapping
 * period or other fields.
 */
export function variantsOf(lineage: Lineage, flow: readonly Move[]): Rival[] {
  const { profiles } = lineage;
  const a = renewed(lineage.a, "z", lineage.ownWords(lineage.a));
  const fromAll = (kind: string, moves: readonly Move[]): Rival[] =>
    [moves.at(-1)!, ...lineage.mirrored(moves.at(-1)!)].map((b, i) => ({
      kind: `${kind} ${i}`,
      moves: moves.with(-1, b),
    }));
  const overlapping = withDates(a, (rank, hasTime) => (hasTime ? OVERLAP_MS : rank === 0 ? -DAY_MS : DAY_MS));
  return [
    ...fromAll("account", [a]).slice(1),
    ...lineage.exchanged(a).flatMap((b) => fromAll("sibling", [b])),
    ...choicesOf(a, profiles).map((b) => ({ kind: "choice", moves: [b] })),
    { kind: "overlap", moves: [overlapping] },
    ...halvesOf(a),
    ...neighboursOf(lineage.a, profiles, flow).flatMap(([moves]) => fromAll("sibling", moves!)),
  ];
}

/** Returns the flow's other writes that share data with request A, rewritten to refer to A's objects. */
export function othersOf(lineage: Lineage, flow: readonly Move[]): Rival[] {
  const { a, objects, profiles } = lineage;
  const own = objects.filter((each) => lineage.ancestorsOf(a).has(each));
  const shares = ({ origin }: Move): boolean =>
    profiles[origin]!.messages.some((one) => profiles[a.origin]!.messages.some((other) => conflicts(one, other)));
  return flow
    .filter((each) => each.origin !== a.origin && isWriteStep(each) && !profiles[each.origin]!.crashesOrLeaks)
    .filter((each) => shares(each) && !lineage.accounts.flat().some((entry) => areAlike(entry, each)))
    .flatMap((other) => {
      const named = flow.filter(({ name }) => referencesOf(other).includes(name));
      const pairs = named.flatMap((each) =>
        own.filter((twin) => areAlike(each, twin)).map((twin) => [each, twin] as const),
      );
      const b = renamed(other, exchanging(pairs));
      return [b, ...choicesOf(b, profiles), ...lineage.mirrored(b)].map((each) => ({ kind: "other", moves: [each] }));
    });
}

/**
 * Returns variants of the step that each change one field: a flag is inverted, or an enum value is replaced by another
 * from the step's `choices` or from the same column.
 */
export function choicesOf(move: Move, profiles: readonly Profile[]): Move[] {
  const stored = (value: PlainJson): PlainJson[] =>
    profiles[move.origin]!.change.changed.flatMap(({ collection: { name }, added }) => {
      const rows = profiles.flatMap(({ change }) => change.after.find((each) => each.name === name)?.rows ?? []);
      const columns = added.flatMap((row) => Object.keys(row).filter((field) => row[field] === value));
      const values = [...new Set(columns.flatMap((field) => rows.map((row) => row[field]!)))];
      return values.length > SYMBOLS_MAX ? [] : values.filter((each) => typeof each === "string" && SYMBOL.test(each));
    });
  return fieldsOf(move).flatMap(({ path, value }) => {
    const seen =
      typeof value === "boolean" ? [!value] : value !== null && SYMBOL.test(String(value)) ? stored(value) : [];
    return distinct([...seen, ...(move.choices?.[path.join(".")] ?? [])])
      .filter((each) => each !== value)
      .map((each) => withFields(move, [{ path, value: each }]));
  });
}

/** Returns variants of request A with a typo in one text that the sender has to know, such as a password or a code. */
export function mistakesOf({ a, steps, profiles }: Lineage): Move[] {
  const sent = leavesOf(jsonOrText(profiles[a.origin]!.sent.request?.body ?? ""));
  const known = steps.flatMap(fieldsOf).map(({ value }) => value);
  return fieldsOf(a).flatMap(({ path, value }) => {
    const text = sent.find((each) => each.path.join() === path.join())?.value;
    if (typeof text !== "string" || (String(value).includes("$id") && !known.includes(value))) return [];
    return withFields(a, [{ path, value: text.replace(/\d|\w$/, (first) => (first === "7" ? "8" : "7")) }]);
  });
}

/** Splits a PUT or PATCH into two competing updates of different fields. The result is empty for other requests. */
function halvesOf(a: Move): Rival[] {
  if (!["PATCH", "PUT"].includes(methodOf(a)) || !isObject(a.body)) return [];
  const [first, ...rest] = Object.entries(withNumbers(a, numbersOf(a), (value) => value + 1).body!);
  if (first === undefined) return [];
  const body = Object.fromEntries(rest.length > 0 ? rest : [[`other${first[0]}`, first[1]]]);
  return [{ kind: "fields", a: { ...a, body: Object.fromEntries([first]) }, moves: [{ ...a, body }] }];
}

/**
 * For each list in a response that contains an object to which request `a` refers, returns the steps that send `a` for
 * each other entry, preceded by the read of that list if needed. This reaches seeded and implicitly created rows.
 */
export function neighboursOf(a: Move, profiles: readonly Profile[], flow: readonly Move[]): Move[][][] {
  const bodyOf = ({ origin }: Move): ReturnType<typeof leavesOf> => {
    const response = profiles[origin]!.sent.response!;
    return response.status === null ? [] : leavesOf(jsonOrText(response.text));
  };
  const shapeOf = (path: readonly string[]): string => path.join().replace(/\b\d+\b/g, "");
  return [...JSON.stringify([a.request, a.body]).matchAll(REFERENCE)].flatMap(([whole, name, , at]) => {
    const source = flow.find((each) => each.name === name);
    const own = source && bodyOf(source).find(({ path }) => `.${path.join(".")}` === at);
    if (source === undefined || own === undefined) return [];
    const lists = ({ origin }: Move): boolean =>
      profiles[source.origin]!.change.changed.some(({ collection }) => mayRead(profiles[origin]!.messages, collection));
    for (const read of [source, ...flow.filter((each) => methodOf(each) === "GET" && lists(each))]) {
      const leaves = bodyOf(read).filter(({ path }) => path.at(-1) === own.path.at(-1));
      const entries = read === source ? [own] : leaves.filter(({ value }) => value === own.value);
      const shapes = entries.map(({ path }) => shapeOf(path));
      const rest = leaves.filter(({ path, value }) => value !== own.value && shapes.includes(shapeOf(path)));
      if (rest.length === 0) continue;
      const reads = read === source ? [] : [renewed(read, "z")];
      const aimed = rest.slice(0, SIBLINGS_MAX).map(({ path }, i) => {
        const reference = JSON.stringify(`${nameOf(reads[0] ?? source)}body.${path.join(".")}}}`).slice(1, -1);
        return [
          ...reads,
          JSON.parse(
            JSON.stringify(renewed(a, `z${tagOf(i)}`))
              .split(whole)
              .join(reference),
          ) as Move,
        ];
      });
      return [aimed];
    }
    return [];
  });
}

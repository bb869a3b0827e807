/**
 * Builds the body of a webhook. Its handler answers 200 to events that it ignores, so the search goes by the fields
 * that it reads and by the work that it does.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { Outcome } from "./caller.ts";
import { isAccepted } from "./search.ts";
import { escaped } from "./words.ts";

/** By dotted path, parents first. An empty object or array is filled with its children. */
export type Fields = ReadonlyMap<string, PlainJson>;
export type Delivery = {
  readonly fields: Fields;
  readonly outcome: Outcome;
  readonly work: number;
  readonly score: number;
};

type Receiver = {
  readonly source: string;
  readonly valuesOf: (path: readonly string[]) => readonly PlainJson[];
  readonly send: (fields: Fields) => Promise<Outcome>;
};

const ROUNDS_MAX = 30;
const DELIVERIES_MAX = 120;
const VALUES_MAX = 12;

export async function bestEvent({ source, valuesOf, send }: Receiver): Promise<Delivery> {
  let count = 0;
  /** A new field is an object, until the handler has read nothing in it. */
  const completed = async (given: Fields): Promise<Delivery> => {
    const fields = new Map(given);
    for (let round = 0, work = 0; ; round++, count++) {
      const outcome = await send(fields);
      // An incomplete event may have done the work already.
      work = Math.max(work, (await outcome.work?.()) ?? 0);
      // Those are what a program or a driver asks of a value.
      const read = outcome.reads.paths
        .filter((path) => !(path.at(-1)! in String.prototype) && !/^to[A-Z]/.test(path.at(-1)!))
        .map((path) => path.join("."));
      const fresh = read.filter((key) => !fields.has(key));
      const hollow = [...fields.keys()].filter(
        (key) =>
          typeof fields.get(key) === "object" &&
          ![...fields.keys()].some((other) => other.startsWith(`${key}.`)) &&
          shapeOf(key, source) === null,
      );
      if (fresh.length + hollow.length === 0 || round === ROUNDS_MAX)
        return { fields, outcome, work, score: work + new Set(read).size + Number(isAccepted(outcome)) / 2 };
      for (const key of fresh)
        if (shapeOf(key, source) === "array") fields.set(key, []).set(`${key}.0`, {});
        else
          fields.set(
            key,
            /id$|type$|status$|amount/i.test(key) && shapeOf(key, source) === null ? valuesOf(key.split("."))[0]! : {},
          );
      if (fresh.length === 0) for (const key of hollow) fields.set(key, valuesOf(key.split("."))[0]!);
    }
  };
  let best = await completed(new Map());
  for (const tried = new Set<string>(); ; ) {
    const key = [...best.fields.keys()].findLast(
      (each) => !tried.has(each) && typeof best.fields.get(each) !== "object",
    );
    if (key === undefined) return best;
    tried.add(key);
    for (const value of [...valuesOf(key.split(".")).slice(1, VALUES_MAX), {}]) {
      if (++count > DELIVERIES_MAX) return best;
      const other = await completed(new Map(best.fields).set(key, value));
      if (other.score > best.score) best = other;
    }
  }
}

export function bodyOf(fields: Fields, prefix = ""): PlainJson {
  const own = [...fields].filter(([key]) => key.startsWith(prefix) && !key.includes(".", prefix.length));
  const members = own.map(
    ([key, value]) =>
      [key.slice(prefix.length), typeof value === "object" ? bodyOf(fields, `${key}.`) : value] as const,
  );
  return Array.isArray(fields.get(prefix.slice(0, -1))) ? members.map(([, each]) => each) : Object.fromEntries(members);
}

/** A check may come between the reading of a field and that of its members, so the source has a say. */
function shapeOf(key: string, source: string): "array" | "object" | null {
  const name = escaped(key.split(".").at(-1)!);
  const list = `\\.${name}\\??\\.?(?:\\[0\\]|(?:map|find|forEach|reduce|filter)\\()|\\bof \\(?[\\w.?]*\\.${name}(?![\\w.?])`;
  if (key !== "data" && new RegExp(list).test(source)) return "array";
  return /^(?:data|object|metadata)$/.test(name) ||
    new RegExp(`\\.${name}\\??\\.(?!length)[a-z]\\w*\\b(?!\\()`).test(source)
    ? "object"
    : null;
}

/**
 * Builds the body of a webhook event. A handler also responds with 200 to events that it ignores, so the search scores
 * a body by the number of fields that the handler reads and by the work that it does.
 */
import type { PlainJson } from "../../checkers/history.ts";
import type { Outcome } from "./caller.ts";
import { isAccepted } from "./search.ts";
import { escaped } from "./words.ts";

/** The fields of an event body by dotted path, parents first. A parent's value is an empty object or array. */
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
  /**
   * Sends the event repeatedly, adding the fields that the handler tried to read, and scores the result. A new field
   * usually starts as an object, and becomes a scalar if the handler reads no member of it.
   */
  const completed = async (given: Fields): Promise<Delivery> => {
    const fields = new Map(given);
    for (let round = 0, work = 0; ; round++, count++) {
      const outcome = await send(fields);
      // Keep the maximum: an earlier, incomplete version of the event may already have done the work.
      work = Math.max(work, (await outcome.work?.()) ?? 0);
      // Ignore string methods and conversions such as `toPostgres`. Code looks them up on any value, so they are not
      // fields.
      const read = outcome.reads.paths
        .filter((path) => !(path.at(-1)! in String.prototype) && !/^to[A-Z]/.test(path.at(-1)!))
        .map((path) => path.join("."));
      const fresh = read.filter((key) => !fields.has(key));
      const emptyObjects = [...fields.keys()].filter(
        (key) =>
          typeof fields.get(key) === "object" &&
          ![...fields.keys()].some((other) => other.startsWith(`${key}.`)) &&
          shapeOf(key, source) === null,
      );
      if (fresh.length + emptyObjects.length === 0 || round === ROUNDS_MAX)
        return { fields, outcome, work, score: work + new Set(read).size + Number(isAccepted(outcome)) / 2 };
      for (const key of fresh)
        if (shapeOf(key, source) === "array") fields.set(key, []).set(`${key}.0`, {});
        else
          fields.set(
            key,
            /id$|type$|status$|amount/i.test(key) && shapeOf(key, source) === null ? valuesOf(key.split("."))[0]! : {},
          );
      if (fresh.length === 0) for (const key of emptyObjects) fields.set(key, valuesOf(key.split("."))[0]!);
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

/**
 * Infers from the source code whether a field is an array or an object. Returns null if nothing suggests either.
 * Watching reads is not enough, because a handler may reject the field before it reads any member.
 */
function shapeOf(key: string, source: string): "array" | "object" | null {
  const name = escaped(key.split(".").at(-1)!);
  const list = `\\.${name}\\??\\.?(?:\\[0\\]|(?:map|find|forEach|reduce|filter)\\()|\\bof \\(?[\\w.?]*\\.${name}(?![\\w.?])`;
  if (key !== "data" && new RegExp(list).test(source)) return "array";
  return /^(?:data|object|metadata)$/.test(name) ||
    new RegExp(`\\.${name}\\??\\.(?!length)[a-z]\\w*\\b(?!\\()`).test(source)
    ? "object"
    : null;
}

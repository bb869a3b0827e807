/**
 * Guesses the result of a pending call when the model cannot predict it. An id that the server chose for the call can
 * appear in later results, in the same fields as the ids of completed calls.
 */
import type { Meter } from "../../budget.ts";
import type { Operation, PlainJson } from "../../history.ts";
import { canonicalText } from "../../values.ts";
import { tagOf, walk } from "./data.ts";

type Fields = { readonly [name: string]: PlainJson };
/** The first occurrence of a value in one field of one function: the operation, and the object that has the field. */
type Occurrence = { readonly by: Operation; readonly owner: Fields | undefined };

const GUESSES_MAX = 24;

/**
 * Returns a function that lists possible results of a pending call, the likeliest first. The true result may be
 * missing, so a refutation cannot rely on the list.
 */
export function guesser(operations: readonly Operation[]): (pending: Operation, meter: Meter) => PlainJson[] {
  const places = new Map<string, Map<PlainJson, Occurrence>>();
  for (const by of operations)
    for (const side of ["output", "input"] as const) {
      let last: Fields | undefined;
      walk(by[side], (part, field) => {
        if (tagOf(part) === "Object") last = part as Fields;
        if (typeof part === "object") return;
        const name = `${by.f} ${side} ${field} ${typeof part}`;
        const place = places.get(name) ?? new Map<PlainJson, Occurrence>();
        if (!place.has(part))
          places.set(name, place.set(part, { by, owner: last?.[field] === part ? last : undefined }));
      });
    }
  return (pending, meter) => {
    const distance = ({ call, return: end }: Operation): number =>
      Math.abs(call - pending.call) + (end < pending.call ? 2 * operations.length : 1);
    const answers = operations
      .filter(({ f, isPending }) => f === pending.f && !isPending)
      .sort((x, y) => distance(x) - distance(y))
      .map(({ output }) => output);
    const field = mostVariedField(answers);
    const idOf = (result: PlainJson): PlainJson => (field === undefined ? result : Object(result)[field]);
    const like = answers.find((each) => /string|number/.test(typeof idOf(each)));
    const resultWith = (id: PlainJson, owner?: Fields): PlainJson => {
      if (field === undefined || like === undefined) return id;
      const fields = Object.entries(like as Fields).map(([name, usual]) => [name, owner?.[name] ?? usual]);
      return Object.assign(Array.isArray(like) ? [] : {}, Object.fromEntries(fields), { [field]: id });
    };
    const known = new Set(answers.map(idOf));
    const scored = [...places.values()].flatMap((place) => {
      meter.spend(place.size);
      const others = [...place].filter(([value]) => !known.has(value));
      const shared = (place.size - others.length) / (known.size + others.length);
      const alike = others.filter(([value]) => like === undefined || typeof value === typeof idOf(like));
      return alike.map(([id, { by, owner }]) => ({ id, owner, cost: distance(by) / (shared * shared + 1e-6) }));
    });
    const seen = scored.sort((x, y) => x.cost - y.cost).slice(0, GUESSES_MAX);
    const usual = idOf(like ?? "");
    const unseen = typeof usual === "number" ? usual - 1 / (pending.id + 2) : `${usual}?${pending.id}`;
    const all = [
      ...seen.flatMap(({ id, owner }) => (like === undefined && owner ? [id, owner] : [resultWith(id, owner)])),
      resultWith(unseen),
      ...answers.slice(0, 3),
    ];
    return [...new Map(all.map((each) => [canonicalText(each), each])).values()];
  };
}

/**
 * Returns the field with the most distinct values among the results, which is assumed to be an id. Undefined if no
 * result is an object.
 */
function mostVariedField(results: readonly PlainJson[]): string | undefined {
  const objects = results.filter((each) => typeof each === "object" && each !== null) as Fields[];
  const variety = (name: string): number =>
    new Set(objects.map((each) => each[name]).filter((each) => typeof each !== "object")).size;
  return [...new Set(objects.flatMap(Object.keys))].sort((x, y) => variety(y) - variety(x))[0];
}

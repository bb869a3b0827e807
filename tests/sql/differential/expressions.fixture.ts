/** Generates expressions of a given type. */
import type { Column, Draft, Table } from "./draft.fixture.ts";
import { BY_TYPE, OF_ANY_TYPE, OF_ORDERED_TYPES } from "./templates.fixture.ts";
import { ALL_TYPES, ORDERED_TYPES, samplesOf, type Type } from "./values.fixture.ts";

/** A column or another value that an expression may use, as SQL. */
export type Term = { readonly sql: string; readonly type: Type };

export type Context = {
  readonly terms: readonly Term[];
  /**
   * SQL does not say for which rows, or in which order, expressions are evaluated. So only an expression that is
   * evaluated for exactly one row may fail, and only without parameters, which Postgres may evaluate while it plans.
   */
  readonly mayFail?: boolean;
  readonly hasSubqueries?: boolean;
};

export function termsOf(columns: readonly Column[], alias?: string): Term[] {
  return columns.map(({ name, type }) => ({ sql: alias === undefined ? name : `${alias}.${name}`, type }));
}

export function expression(draft: Draft, context: Context, type: Type, depth: number): string {
  if (depth === 0 || draft.chance(15)) {
    const terms = context.terms.filter((term) => term.type === type);
    if (terms.length > 0 && draft.chance(80)) return draft.pick(terms).sql;
    return draft.typed(type, draft.chance(4) ? null : draft.sample(type, context.mayFail ? 30 : 15));
  }
  if (context.hasSubqueries && draft.chance(12)) return subquery(draft, context, type);
  const own = BY_TYPE[type].filter((template) => context.mayFail || template[0] !== "!");
  const general = type === "json" ? OF_ANY_TYPE : [...OF_ANY_TYPE, ...OF_ORDERED_TYPES];
  const template = draft.pick(own.length > 0 && draft.chance(85) ? own : general);
  return fill(draft, context, template, type, (operand) => expression(draft, context, operand, depth - 1));
}

function fill(draft: Draft, context: Context, template: string, type: Type, operandOf: (type: Type) => string): string {
  const present = context.terms.map((term) => term.type).filter((one) => one !== "json");
  const shared = draft.pick(present.length > 0 ? present : ORDERED_TYPES);
  const filled = template
    .replace(/^!/, "")
    .replace(/\[\[(.*?)\]\]/g, (_, alternatives) => draft.oneOf(alternatives))
    .replace(/::T\b/, `::${type}`)
    .replace(/\{('?)([\w|]+)\}/g, (_, isUntyped, alternatives) => {
      const name = draft.oneOf(alternatives);
      const operand = name === "T" ? type : name === "U" ? shared : (name as Type);
      return isUntyped ? draft.untyped(operand, draft.sample(operand)) : operandOf(operand);
    });
  return `(${filled})`;
}

/** A form whose operands have random types. Most are errors; the others test implicit casts. */
export function illTyped(draft: Draft): string {
  const type = draft.pick(ALL_TYPES);
  const operand = (wanted: Type): string => {
    const given = draft.chance(35) ? wanted : draft.pick(ALL_TYPES);
    const text = draft.sample(given, 0);
    return draft.chance(10) ? draft.untyped(wanted, draft.sample(wanted, 0)) : draft.typed(given, text);
  };
  if (draft.chance(20)) return `${operand(type)}::${draft.pick(samplesOf(draft.pick(ALL_TYPES)).declared)}`;
  const template = draft.pick(draft.chance(80) ? BY_TYPE[type] : [...OF_ANY_TYPE, ...OF_ORDERED_TYPES]);
  return fill(draft, { terms: [] }, template, type, operand);
}

const FAMILIES: readonly (readonly Type[])[] = [
  ["int2", "int4", "int8", "numeric"],
  ["text", "varchar"],
  ["date", "timestamp", "timestamptz"],
];

function familyOf(type: Type): readonly Type[] {
  return FAMILIES.find((family) => family.includes(type)) ?? [type];
}

/** An equality between two sets of terms. */
export function joinCondition(draft: Draft, left: readonly Term[], right: readonly Term[]): string {
  const pairs = left.flatMap((a) =>
    right.filter((b) => a.type !== "json" && familyOf(a.type).includes(b.type)).map((b) => `${a.sql} = ${b.sql}`),
  );
  const ofKeys = pairs.filter((pair) => /\.id\b/.test(pair) && /\.(id|ref)\b.*\.(id|ref)\b/.test(pair));
  return draft.pick(ofKeys.length > 0 && draft.chance(60) ? ofKeys : pairs.length > 0 ? pairs : ["true"]);
}

/** A comparison of a term with constants, which an index can serve. */
function searchCondition(draft: Draft, { sql, type }: Term): string {
  const value = (): string => {
    if (draft.chance(60)) return draft.untyped(type, draft.chance(3) ? null : draft.sample(type));
    const other = draft.pick(familyOf(type));
    return draft.typed(other, draft.sample(other));
  };
  return draft.pick([
    () => `${sql} = ${value()}`,
    () => `${sql} ${draft.oneOf("<|<=|>|>=|<>")} ${value()}`,
    () => `${value()} ${draft.oneOf("<|<=|>|>=")} ${sql}`,
    () => `${sql} BETWEEN ${value()} AND ${value()}`,
    () => `${sql} IN (${draft.several(1, 6, value).join(", ")})`,
    () => `${sql} IS ${draft.oneOf("|NOT |NOT ")}NULL`,
  ])();
}

export function condition(draft: Draft, context: Context): string {
  const terms = context.terms.filter(({ type }) => type !== "json");
  const one = (): string => {
    if (terms.length > 0 && draft.chance(55)) return searchCondition(draft, draft.pick(terms));
    if (context.hasSubqueries && draft.chance(30)) return subquery(draft, context, "bool");
    return expression(draft, context, "bool", 2);
  };
  return draft.chance(65) ? one() : `(${one()} ${draft.oneOf("AND|AND|OR")} ${one()})`;
}

/** Selects the row with one key, which probably exists. */
export function keyCondition(draft: Draft, table: Table, alias: string = table.name): string {
  const equalities = table.key.map(({ name, type }) => {
    const text = name === "id" && table.ids.length > 0 ? draft.pick(table.ids) : draft.oneOf("1|1|2");
    return `${alias}.${name} = ${draft.untyped(type, type === "uuid" && text.length < 32 ? null : text, true)}`;
  });
  return equalities.join(" AND ");
}

function subquery(draft: Draft, outer: Context, type: Type): string {
  const table = draft.pick(draft.tables);
  const alias = draft.alias();
  const own = termsOf(table.columns, alias);
  const inner = { terms: own, hasSubqueries: draft.chance(15) };
  const where = draft.pick([
    () => joinCondition(draft, own, outer.terms),
    () => condition(draft, { ...inner, terms: [...own, ...outer.terms] }),
    () => condition(draft, inner),
  ])();
  const from = `FROM ${table.name} ${alias} WHERE ${where}`;
  if (type === "int8" && draft.chance(60)) return `(SELECT count(*) ${from})`;
  if (type !== "bool") {
    const order = termsOf(table.key, alias).map(({ sql }) => sql);
    return `(SELECT ${expression(draft, inner, type, 1)} ${from} ORDER BY ${order.join(", ")} LIMIT 1)`;
  }
  if (draft.chance(40)) return `(${draft.oneOf("|NOT ")}EXISTS (SELECT ${draft.oneOf("1|*")} ${from}))`;
  const compared = draft.pick(own.filter((term) => term.type !== "json"));
  const test = draft.oneOf("IN|IN|NOT IN|= ANY|< ANY|>= ALL|<> ALL");
  return `(${expression(draft, outer, compared.type, 0)} ${test} (SELECT ${compared.sql} ${from}))`;
}

/** Generates SELECT statements whose result does not depend on the plan. */
import type { Draft } from "./draft.fixture.ts";
import {
  type Context,
  condition,
  expression,
  joinCondition,
  keyCondition,
  type Term,
  termsOf,
} from "./expressions.fixture.ts";
import { ALL_TYPES, samplesOf, type Type, WEIGHTED_TYPES } from "./values.fixture.ts";

/** A FROM clause or one of its items. No two rows agree in all terms of `key`. */
type Source = { readonly sql: string; readonly terms: readonly Term[]; readonly key: readonly Term[] };

export function listOf(terms: readonly Term[]): string {
  return terms.map(({ sql }) => sql).join(", ");
}

function isGroupable({ type }: Term): boolean {
  return type !== "json" && samplesOf(type).hasTwins !== true;
}

function computed(draft: Draft, context: Context, depth: number): Term {
  const type =
    context.terms.length > 0 && draft.chance(60) ? draft.pick(context.terms).type : draft.pick(WEIGHTED_TYPES);
  return { sql: expression(draft, context, type, depth), type };
}

export function outputs(draft: Draft, context: Context): string {
  const output = (index: number): string => {
    const { sql } = draft.chance(50) ? draft.pick(context.terms) : computed(draft, context, 2);
    return sql + draft.maybe(25, () => ` AS ${draft.oneOf(`o${index}|"Out ${index}"`)}`);
  };
  return draft.several(1, 4, output).join(", ");
}

function item(draft: Draft): Source {
  const table = draft.pick(draft.tables);
  const alias = draft.alias();
  const source = { terms: termsOf(table.columns, alias), key: termsOf(table.key, alias) };
  if (draft.chance(85)) return { ...source, sql: `${table.name} ${draft.oneOf("|AS ")}${alias}` };
  if (draft.chance(65)) {
    const where = condition(draft, { terms: termsOf(table.columns) });
    const extra = computed(draft, { terms: termsOf(table.columns) }, 1);
    const limit = draft.maybe(30, () => ` ORDER BY ${listOf(termsOf(table.key))} LIMIT 5`);
    const terms = [...source.terms, { ...extra, sql: `${alias}.extra` }];
    return {
      ...source,
      terms,
      sql: `(SELECT *, ${extra.sql} AS extra FROM ${table.name} WHERE ${where}${limit}) ${alias}`,
    };
  }
  const terms: Term[] = [{ sql: `${alias}.id`, type: "int4" }];
  const rows = draft.oneOf(
    "generate_series(1, 4)|generate_series(10, 0, -5)|(VALUES (1), (2), (NULL))|unnest(ARRAY[3, 1, 7])",
  );
  return { sql: `${rows} AS ${alias}(id)`, terms, key: terms };
}

function from(draft: Draft, joinsMax: number): Source {
  let source = item(draft);
  for (let joins = draft.random.between(0, joinsMax); joins > 0; joins--) {
    const right = item(draft);
    const terms = [...source.terms, ...right.terms];
    const equality = joinCondition(draft, source.terms, right.terms);
    const on = equality + draft.maybe(30, () => ` ${draft.oneOf("AND|AND|OR")} ${condition(draft, { terms })}`);
    const join =
      joins === 1 && draft.chance(10)
        ? `${draft.oneOf(",| CROSS JOIN")} ${right.sql}`
        : ` ${draft.oneOf("JOIN|INNER JOIN|LEFT JOIN|LEFT OUTER JOIN")} ${right.sql} ON ${on}`;
    source = { sql: source.sql + join, terms, key: [...source.key, ...right.key] };
  }
  return source;
}

function where(draft: Draft, { terms }: Source, percent: number): string {
  return draft.maybe(percent, () => ` WHERE ${condition(draft, { terms, hasSubqueries: true })}`);
}

function sortKeys(draft: Draft, keys: readonly string[]): string {
  return keys
    .map((key) => key + draft.oneOf("|| ASC| DESC| DESC") + draft.oneOf("|||| NULLS FIRST| NULLS LAST"))
    .join(", ");
}

/** `keys` must leave no tie. */
function orderAndLimit(draft: Draft, keys: readonly string[], percent: number): string {
  if (!draft.chance(percent)) return "";
  draft.isOrdered = true;
  const count = (texts: string): string => {
    const text = draft.oneOf(texts);
    return draft.chance(50) ? text : draft.untyped("int8", text, true);
  };
  const limit = draft.maybe(50, () => ` LIMIT ${draft.chance(8) ? draft.oneOf("ALL|NULL|0") : count("1|2|3|5|20")}`);
  return ` ORDER BY ${sortKeys(draft, keys)}${limit}${draft.maybe(15, () => ` OFFSET ${count("0|1|2")}`)}`;
}

function rowsOf(draft: Draft, source: Source): string {
  const context = { terms: source.terms, hasSubqueries: true };
  const sorted = draft.several(0, 2, () => draft.pick(source.terms)).filter(({ type }) => type !== "json");
  const keys = [...sorted, ...source.key].map(({ sql }) => sql);
  if (draft.chance(10)) keys.unshift(`(${condition(draft, context)}) IS TRUE`);
  const list = draft.chance(20) ? "*" : outputs(draft, context);
  return `SELECT ${list} FROM ${source.sql}${where(draft, source, 65)}${orderAndLimit(draft, keys, 60)}`;
}

export function selectRows(draft: Draft): string {
  return rowsOf(draft, from(draft, 0));
}

export function selectJoin(draft: Draft): string {
  return rowsOf(draft, from(draft, 2));
}

export function selectWith(draft: Draft): string {
  const { name, columns, key } = draft.pick(draft.tables);
  const query = `SELECT * FROM ${name} WHERE ${condition(draft, { terms: termsOf(columns) })}`;
  return `WITH w AS (${query}) ${rowsOf(draft, { sql: "w", terms: termsOf(columns, "w"), key: termsOf(key, "w") })}`;
}

export function selectLocking(draft: Draft): string {
  const { name, columns, key } = draft.pick(draft.tables);
  const rows = rowsOf(draft, { sql: name, terms: termsOf(columns, name), key: termsOf(key, name) });
  return `${rows} FOR ${draft.oneOf("UPDATE|UPDATE|SHARE|NO KEY UPDATE|KEY SHARE")}${draft.oneOf("| SKIP LOCKED| NOWAIT")}`;
}

export function selectByKey(draft: Draft): string {
  const table = draft.pick(draft.tables);
  const list = outputs(draft, { terms: termsOf(table.columns), mayFail: !draft.hasParameters });
  return `SELECT ${list} FROM ${table.name} WHERE ${keyCondition(draft, table)}`;
}

export function selectConstant(draft: Draft): string {
  return `SELECT ${expression(draft, { terms: [], mayFail: !draft.hasParameters }, draft.pick([...ALL_TYPES, "bool", "text", "numeric"]), 2)}`;
}

export function selectDistinct(draft: Draft): string {
  const source = from(draft, 1);
  const terms = draft.some(source.terms.filter(isGroupable), 2);
  const positions = terms.map((_, index) => String(index + 1));
  return `SELECT DISTINCT ${listOf(terms)} FROM ${source.sql}${where(draft, source, 30)}${orderAndLimit(draft, positions, 50)}`;
}

export function selectDistinctOn(draft: Draft): string {
  const source = from(draft, 1);
  const first = draft.pick(source.terms.filter(({ type }) => type !== "json"));
  const order = orderAndLimit(
    draft,
    [first, ...source.key].map(({ sql }) => sql),
    100,
  );
  return `SELECT DISTINCT ON (${first.sql}) ${outputs(draft, source)} FROM ${source.sql}${order}`;
}

export function selectCombined(draft: Draft): string {
  const type = draft.pick<Type>(["int4", "int4", "int8", "text", "bool", "timestamptz"]);
  const part = (): string => {
    const source = from(draft, 0);
    return `SELECT ${expression(draft, source, type, draft.random.below(2))} FROM ${source.sql}${where(draft, source, 40)}`;
  };
  const operator = draft.oneOf("UNION|UNION ALL");
  return `${part()} ${operator} ${part()}${orderAndLimit(draft, ["1"], 50)}`;
}

const SUMS: { readonly [type in Type]?: Type } = {
  int2: "int8",
  int4: "int8",
  int8: "numeric",
  numeric: "numeric",
  float8: "float8",
  interval: "interval",
};

function aggregate(draft: Draft, source: Source): Term {
  const term = draft.chance(75) ? draft.pick(source.terms) : computed(draft, source, 1);
  const { sql, type } = term;
  const order = ` ORDER BY ${sortKeys(
    draft,
    source.key.map((key) => key.sql),
  )}`;
  // Rounding, and the choice among equal values, depend on the order of the rows.
  const stable = isGroupable(term) ? sql : sql + order;
  const distinct = draft.maybe(isGroupable(term) ? 25 : 0, () => "DISTINCT ");
  const choices: [string, Type][] = [
    ["count(*)", "int8"],
    [`count(${distinct}${sql})`, "int8"],
    [`jsonb_agg(${sql}${order})`, "jsonb"],
    [`json_object_agg(coalesce(${source.key[0]!.sql}::text, ''), ${sql}${order})`, "json"],
    [`jsonb_object_agg(coalesce(${source.key[0]!.sql}::text, ''), ${sql}${order})`, "jsonb"],
    [`json_agg(${sql}${order})`, "json"],
    [`string_agg(${sql}::text, ${draft.oneOf("','|''|NULL")}${order})`, "text"],
  ];
  if (!["bool", "bytea", "uuid", "json", "jsonb"].includes(type)) {
    const result = type === "varchar" ? "text" : type;
    choices.push([`min(${stable})`, result], [`max(${stable})`, result]);
  }
  if (type === "bytea") choices.push([`string_agg(${sql}, '-'${order})`, type]);
  if (type === "bool") choices.push([`bool_and(${sql})`, type], [`bool_or(${sql})`, type], [`every(${sql})`, type]);
  if (type === "int4" || type === "text") choices.push([`array_agg(${sql}${order})`, `_${type}`]);
  if (type in SUMS) {
    const argument = type === "numeric" ? sql : distinct + stable;
    const sums: [string, Type][] = [
      [`sum(${argument})`, SUMS[type]!],
      [`avg(${argument})`, type.startsWith("int") && type !== "interval" ? "numeric" : type],
    ];
    choices.push(...sums, ...sums);
  }
  const [call, result] = draft.pick(choices);
  return { sql: call + draft.maybe(12, () => ` FILTER (WHERE ${condition(draft, source)})`), type: result };
}

export function selectGroups(draft: Draft): string {
  const source = from(draft, 1);
  const candidates = [...source.terms, { sql: `(${draft.pick(source.terms).sql} IS NULL)`, type: "bool" as const }];
  const groups = draft.chance(30) ? [] : draft.some(candidates.filter(isGroupable), 2);
  const terms = [...groups, ...draft.several(1, 3, () => aggregate(draft, source))];
  const positions = groups.map((_, index) => String(index + 1));
  const list = listOf(terms) + draft.maybe(30, () => `, ${computed(draft, { terms }, 1).sql}`);
  const groupBy = groups.length === 0 ? "" : ` GROUP BY ${draft.chance(30) ? positions.join(", ") : listOf(groups)}`;
  const having = draft.maybe(20, () => ` HAVING ${condition(draft, { terms })}`);
  const order = orderAndLimit(
    draft,
    draft.chance(30) ? ["count(*)", ...positions] : positions,
    groups.length > 0 ? 60 : 0,
  );
  return `SELECT ${list} FROM ${source.sql}${where(draft, source, 40)}${groupBy}${having}${order}`;
}

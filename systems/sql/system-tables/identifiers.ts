/** Quotes and unquotes the names in SQL text. */

/** The keywords of Postgres 15 that are at least partly reserved, and so are quoted when printed as identifiers. */
const KEYWORDS: readonly string[] = `
  all analyse analyze and any array as asc asymmetric authorization between bigint binary bit boolean both case cast
  char character check coalesce collate collation column concurrently constraint create cross current_catalog
  current_date current_role current_schema current_time current_timestamp current_user dec decimal default deferrable
  desc distinct do else end except exists extract false fetch float for foreign freeze from full grant greatest group
  grouping having ilike in initially inner inout int integer intersect interval into is isnull join lateral leading
  least left like limit localtime localtimestamp national natural nchar none normalize not notnull null nullif numeric
  offset on only or order out outer overlaps overlay placing position precision primary real references returning
  right row select session_user setof similar smallint some substring symmetric table tablesample then time timestamp
  to trailing treat trim true union unique user using values varchar variadic verbose when where window with
  xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces xmlparse xmlpi xmlroot xmlserialize xmltable`.match(
  /\w+/g,
)!;

export function quoted(name: string): string {
  return /^[a-z_][a-z_\d]*$/.test(name) && !KEYWORDS.includes(name) ? name : `"${name.replaceAll('"', '""')}"`;
}

export function unquoted(name: string): string {
  return name.startsWith('"') ? name.slice(1, -1).replaceAll('""', '"') : name.toLowerCase();
}

export function literal(text: string): string {
  return `'${text.replaceAll("'", "''")}'`;
}

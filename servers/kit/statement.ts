/**
 * Describes what a request reads, writes and locks on its server. Episodes use this to skip schedules, so any doubtful
 * statement is marked unknown.
 *
 * A write also reads the tables that its foreign keys refer to, and writes the tables to which it may cascade. The
 * decoders mark the following as unknown:
 * - Postgres (from its parser, its catalogue and the transaction status of each reply): views, rules, policies,
 *   inheritance, partitions, users' functions and operators, advisory locks, writes with triggers, DDL.
 * - MySQL and SQLite (from a tokenizer, the catalogue and the transaction status): views, virtual tables, routines,
 *   variables, named locks, writes with triggers or to several tables, DDL.
 * - MongoDB: views, cursors, and stages that use other collections.
 * - Redis and HTTP: scripts and rare commands. Any write conflicts with all messages to its server.
 */

/**
 * The effect of one request on a server's data. Tables are named by `Collection.word` in lower case. Tables with the
 * same name in two schemas count as one, which can only add conflicts.
 */
export type Statement = {
  /**
   * The statement's purpose. "housekeeping" means a request that drivers send to set up a connection or keep it alive,
   * which accesses no data.
   */
  readonly role: "data" | "begin" | "commit" | "rollback" | "housekeeping";
  readonly reads: readonly string[];
  /**
   * The tables that the statement writes. An update or delete also lists its table in `reads`; a plain insert does not.
   */
  readonly writes: readonly string[];
  /** True if the statement may lock the rows that it reads. */
  readonly locks: boolean;
  /**
   * True if the statement may read, write and lock anything on its server. `reads` and `writes` then list only the
   * tables that its text names.
   */
  readonly isUnknown: boolean;
  /**
   * Other identifiers in the statement that the server's catalogue may define, such as functions. Present only if the
   * catalogue has to be consulted.
   */
  readonly names?: readonly string[];
  /**
   * Present if the statement has the same effect when wrapped in its own transaction (`Protocol.wrapping`). `hasQuery`
   * is true if it also reads rows that it need not lock, and `hasCall` if it calls a function.
   */
  readonly wrappable?: { readonly hasQuery: boolean; readonly hasCall: boolean } | undefined;
  /** The tables that are in `reads` or `writes` only because of foreign keys. */
  readonly implied?: readonly string[];
};

/**
 * The kinds of entry in a database's catalogue:
 * - `table`: an ordinary table.
 * - `opaque`: a view, function or policy, any use of which may do more than the statement's text shows.
 * - `trigger`: a table on which a write may do more than the text shows.
 * - `parent`: a write to the table checks a foreign key in another table.
 * - `cascade`: an update or delete in the table may change another table.
 */
type EntryKind = "table" | "opaque" | "trigger" | "parent" | "cascade";
/** A row of the catalogue query: an EntryKind, a name, and for a foreign key the other table. */
export type CatalogEntry = readonly (string | null)[];

/**
 * A pseudo-table that represents the whole server. Statements list it where names are generated and differ between
 * executions, as Redis keys do.
 */
export const ALL = "(all)";

export const EMPTY: Statement = { role: "data", reads: [], writes: [], locks: false, isUnknown: false };
export const UNKNOWN: Statement = { ...EMPTY, isUnknown: true };
export const HOUSEKEEPING: Statement = { ...EMPTY, role: "housekeeping" };

export function mayWrite({ writes, isUnknown }: Statement): boolean {
  return isUnknown || writes.length > 0;
}

export function endsTransaction({ role }: Statement): boolean {
  return role === "commit" || role === "rollback";
}

/** Merges the statements of one request into a single statement with all their effects. */
export function combined(all: readonly Statement[]): Statement {
  const parts = all.filter(({ role }) => role !== "housekeeping");
  if (parts.length <= 1) return parts[0] ?? HOUSEKEEPING;
  const union = (list: "reads" | "writes" | "names"): string[] => [
    ...new Set(parts.flatMap((each) => each[list] ?? [])),
  ];
  const hasCall = parts.some(({ wrappable }) => wrappable?.hasCall);
  return {
    role: (parts.findLast(endsTransaction) ?? parts.find(({ role }) => role === "begin") ?? EMPTY).role,
    reads: union("reads"),
    writes: union("writes"),
    names: union("names"),
    locks: parts.some(({ locks }) => locks),
    isUnknown: parts.some(({ isUnknown }) => isUnknown),
    ...(parts.every(({ wrappable }) => wrappable) ? { wrappable: { hasQuery: true, hasCall } } : {}),
  };
}

export function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.split(/\s+/));
}

/**
 * Returns a function that extends a statement with the effects that the schema implies, such as cascades. A statement
 * that uses a table missing from `catalog` is marked unknown.
 */
export function resolverOf(catalog: readonly CatalogEntry[]): (statement: Statement) => Statement {
  const entries = new Map<string, string[]>();
  for (const [kind, name, other] of catalog) {
    const key = `${kind} ${name?.toLowerCase()}`;
    entries.set(key, [...(entries.get(key) ?? []), (other ?? "").toLowerCase()]);
  }
  const listed = (kind: EntryKind, name: string): string[] => entries.get(`${kind} ${name}`) ?? [];
  const is = (kind: EntryKind) => (name: string) => entries.has(`${kind} ${name}`);
  return (statement) => {
    const { reads, names } = statement;
    if (names === undefined) return statement;
    const changed = new Set(statement.writes.filter((name) => reads.includes(name)));
    for (const name of changed) for (const child of listed("cascade", name)) changed.add(child);
    const writes = [...new Set([...statement.writes, ...changed])];
    const parents = writes.flatMap((name) => listed("parent", name));
    const isUnknown =
      statement.isUnknown ||
      catalog.length === 0 ||
      ![...reads, ...writes].every(is("table")) ||
      [ALL, ...reads, ...writes, ...names].some(is("opaque")) ||
      writes.some(is("trigger"));
    return {
      ...statement,
      reads: [...new Set([...reads, ...names.filter(is("table")), ...parents])],
      writes,
      implied: [...writes, ...parents].filter((name) => !reads.includes(name) && !statement.writes.includes(name)),
      isUnknown,
    };
  };
}

/**
 * What a request does to the data of its server. Episodes skip work by these facts, so in doubt a statement is unknown.
 *
 * A write also reads the tables that its foreign keys name, and writes those to which it may cascade. The decoders
 * treat these as unknown:
 * - Postgres (from its parser, its catalogue and the transaction status of each reply): views, rules, policies,
 *   inheritance, partitions, users' functions and operators, advisory locks, writes with triggers, DDL.
 * - MySQL and SQLite (from a tokenizer, the catalogue and the transaction status): views, virtual tables, routines,
 *   variables, named locks, writes with triggers or to several tables, DDL.
 * - MongoDB: views, cursors, and stages that use other collections.
 * - Redis and HTTP: scripts and rare commands. Any write conflicts with all messages to its server.
 */

/** Names are the `word` of a collection in lower case. Equal names in two schemas count as one, which only adds conflicts. */
export type Statement = {
  /** Housekeeping is what drivers send on a new connection or to keep it alive. It uses no data. */
  readonly role: "data" | "begin" | "commit" | "rollback" | "housekeeping";
  readonly reads: readonly string[];
  /** What it changes or removes, it also reads. A plain insert only writes. */
  readonly writes: readonly string[];
  /** It may lock what it reads. */
  readonly locks: boolean;
  /** It may read, write and lock anything on its server. The lists then hold only what its text names. */
  readonly isUnknown: boolean;
  /** Other names that the server's catalogue may define, such as functions. Present if the catalogue has to be consulted. */
  readonly names?: readonly string[];
  /** It has the same effect inside the protocol's `wrapping`. `hasQuery`: it also reads rows that it need not lock. */
  readonly wrappable?: { readonly hasQuery: boolean } | undefined;
  /** What only foreign keys have added to the lists. */
  readonly implied?: readonly string[];
};

/**
 * `table`: holds rows. `opaque`: any use may run more than the text shows (a view, a function, a policy). `trigger`: a
 * write may. `parent`: a write checks a foreign key in another table. `cascade`: an update or a delete may change one.
 */
type EntryKind = "table" | "opaque" | "trigger" | "parent" | "cascade";
/** A row of a query: an EntryKind, a name, and for a foreign key the other table. */
export type CatalogEntry = readonly (string | null)[];

/** Stands for the whole server. Statements add it where names are generated and differ between executions, as keys do. */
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

/** Several statements in one request. */
export function combined(all: readonly Statement[]): Statement {
  const parts = all.filter(({ role }) => role !== "housekeeping");
  if (parts.length <= 1) return parts[0] ?? HOUSEKEEPING;
  const union = (list: "reads" | "writes" | "names"): string[] => [
    ...new Set(parts.flatMap((each) => each[list] ?? [])),
  ];
  return {
    role: (parts.findLast(endsTransaction) ?? parts.find(({ role }) => role === "begin") ?? EMPTY).role,
    reads: union("reads"),
    writes: union("writes"),
    names: union("names"),
    locks: parts.some(({ locks }) => locks),
    isUnknown: parts.some(({ isUnknown }) => isUnknown),
    ...(parts.every(({ wrappable }) => wrappable) ? { wrappable: { hasQuery: true } } : {}),
  };
}

export function wordsOf(text: string): ReadonlySet<string> {
  return new Set(text.split(/\s+/));
}

/** Returns a function that adds to a statement what the schema makes it do. A table that is not listed is unknown. */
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

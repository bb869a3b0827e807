/** Represents an application's stored data as collections of rows, independently of the kind of store. */
import type { PlainJson } from "../history.ts";

export type Row = { readonly [field: string]: PlainJson };

/**
 * A named set of rows: a table, a collection of documents, the keys with one prefix, a file, or the calls to an
 * external service.
 */
export type Collection = {
  /** The collection's name in reports. It is unique within a state. */
  readonly name: string;
  /**
   * The collection's rows. An unchanged row may be the same object as in an earlier state, which speeds up comparisons.
   */
  readonly rows: readonly Row[];
  /** The fields that identify a row. */
  readonly key?: readonly string[];
  /** For each foreign-key field, the collection and the field that it references. */
  readonly references?: { readonly [field: string]: readonly [collection: string, field: string] };
  /** True if the rows have a time to live, so that any of them may legitimately be absent. */
  readonly isExpiring?: boolean;
  /** The rows of an expiring collection that have no time to live. The set covers all states. */
  readonly lasting?: WeakSet<Row>;
  /**
   * An auto-increment field whose next value depends on the existing rows, so that identical executions give it equal
   * values.
   */
  readonly counter?: string;
  /** True if the rows are calls that an external service has executed. */
  readonly isOutside?: boolean;
  /** True if the rows are the emails that a mail server has received. */
  readonly isMail?: boolean;
  /** True if the rows count the unfinished jobs of job queues. */
  readonly isJobs?: boolean;
  /** For a collection of job counts: true if the jobs are delayed, so that no worker can take them yet. */
  readonly isDelayed?: boolean;
  /** The word that a message to the store contains if it accesses this collection. Default: the collection's name. */
  readonly word?: string;
};

export type State = readonly Collection[];

/**
 * Appends "in `owner`" to each collection name that another database or server used first. `owners` records the first
 * user of each name.
 */
export function uniquelyNamed(state: State, owner: string, owners: Map<string, string>): State {
  for (const { name } of state) if (!owners.has(name)) owners.set(name, owner);
  if (state.every(({ name }) => owners.get(name) === owner)) return state;
  const nameOf = (name: string): string => (owners.get(name) === owner ? name : `${name} in ${owner}`);
  return state.map(({ name, word = name, references = {}, ...rest }) => {
    const targets = Object.entries(references).map(([field, [target, key]]) => [field, [nameOf(target), key]]);
    return { ...rest, name: nameOf(name), word, references: Object.fromEntries(targets) };
  });
}

/** The stored data of an application, whatever stores it: collections of rows. */
import type { PlainJson } from "../history.ts";

export type Row = { readonly [field: string]: PlainJson };

/** A table, a collection of documents, the keys with one prefix, a file, or the calls to an outside service. */
export type Collection = {
  /** As results name it. Unique in a state. */
  readonly name: string;
  /** A row that has not changed may be the same object as in an earlier state, which makes comparing faster. */
  readonly rows: readonly Row[];
  /** The fields that identify a row. */
  readonly key?: readonly string[];
  /** For each foreign key, the collection and the field that it names. */
  readonly references?: { readonly [field: string]: readonly [collection: string, field: string] };
  /** Its rows have a time to live, so any of them may rightly be absent. */
  readonly isExpiring?: boolean;
  /** With `isExpiring`: the rows that have none, in any state. */
  readonly lasting?: WeakSet<Row>;
  /** The field that counts up from the rows that there are, so that equal executions give it equal values. */
  readonly counter?: string;
  /** Its rows are calls that an outside service has carried out. */
  readonly isOutside?: boolean;
  /** Its rows are the mails that a server has received. */
  readonly isMail?: boolean;
  /** Its rows count the unfinished jobs of queues. */
  readonly isJobs?: boolean;
  /** With `isJobs`: no worker can take them yet. */
  readonly isDelayed?: boolean;
  /** A word that a message contains if it uses the collection. Default: its name. */
  readonly word?: string;
};

export type State = readonly Collection[];

/** Adds "in `owner`" to the names that another database or server has used first. `owners` remembers those. */
export function uniquelyNamed(state: State, owner: string, owners: Map<string, string>): State {
  for (const { name } of state) if (!owners.has(name)) owners.set(name, owner);
  if (state.every(({ name }) => owners.get(name) === owner)) return state;
  const nameOf = (name: string): string => (owners.get(name) === owner ? name : `${name} in ${owner}`);
  return state.map(({ name, word = name, references = {}, ...rest }) => {
    const targets = Object.entries(references).map(([field, [target, key]]) => [field, [nameOf(target), key]]);
    return { ...rest, name: nameOf(name), word, references: Object.fromEntries(targets) };
  });
}

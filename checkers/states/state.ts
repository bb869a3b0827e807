/** The stored data of an application, whatever stores it: collections of rows. */
import type { PlainJson } from "../history.ts";

export type Row = { readonly [field: string]: PlainJson };

/** A table, a collection of documents, the Redis keys with one prefix, a file, or the calls to an outside service. */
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
  /** The field that counts up from the rows that there are, so that equal executions give it equal values. */
  readonly counter?: string;
  /** Its rows are calls that an outside service has carried out. */
  readonly isOutside?: boolean;
  /** A word that a message contains if it uses the collection. Default: its name. */
  readonly word?: string;
};

export type State = readonly Collection[];

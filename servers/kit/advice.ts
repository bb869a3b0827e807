/** The advice that reports give for fixing a race condition, worded for one kind of server. */

/** The kinds of race that episodes report. */
export type Anomaly =
  /** Both requests write one row, and one write is gone. */
  | "lostUpdate"
  /** Both requests write one row, although a serial order refuses one of them. */
  | "staleCheck"
  /** The requests write different rows, each after a read that the other's write invalidates. */
  | "writeSkew"
  /** Both requests insert a row after finding none. */
  | "duplicate"
  /** Both requests make one transition, and its rows, token or outside call appear twice. */
  | "repeatedEffect"
  /** A row that one request deletes comes back. */
  | "revival"
  /** Both requests give a row the same value, such as a position, where a serial order gives each its own. */
  | "duplicateValue"
  /** Both requests spend one stored token, such as that of a password reset. */
  | "spentToken";

export type Advice = {
  readonly anomalies: { readonly any: string } & { readonly [anomaly in Anomaly]?: string };
  /** Set if a write replaces the whole value of a key, so that even the creation of a key can be a lost update. */
  readonly isKeyValue?: true;
  /** The advice for a lost update of a value that is not a number. */
  readonly lostWrite?: string;
  /** The advice for a transaction that the server aborted because of a concurrent transaction. */
  readonly conflict?: string;
  /** The server's syntax for inserting a row unless it exists, such as "ON CONFLICT". */
  readonly upsert?: string;
  /** The advice for a race that causes an error other than a conflict or a duplicate key. */
  readonly error?: string;
};

export const SQL_ADVICE: Required<Omit<Advice, "isKeyValue">> = {
  anomalies: {
    any: "check and write in one transaction that locks the checked row (FOR UPDATE), or add a constraint.",
    duplicate: "add a unique constraint and handle its violation, or lock a parent row (FOR UPDATE) before the check.",
    staleCheck:
      "repeat the check in the WHERE of the UPDATE and refuse if no row changes, or read the row FOR UPDATE in a transaction.",
    writeSkew:
      "begin both transactions by locking one common row, such as the parent (FOR UPDATE), or use SERIALIZABLE with retries.",
    repeatedEffect:
      "claim the row first, with the check in the WHERE of its UPDATE or DELETE, and go on only if that changed a row.",
    duplicateValue:
      "lock a parent row (FOR UPDATE) before reading the values that are taken, or add a unique constraint and retry.",
    spentToken:
      "spend the token first, with the check in the WHERE of its UPDATE or DELETE, and go on only if that changed a row.",
    revival: "write with an UPDATE, not an upsert such as save(), or read the row FOR UPDATE.",
    lostUpdate:
      "compute the value in the UPDATE (n = n + 1), repeat the check in its WHERE, or read the row FOR UPDATE.",
  },
  lostWrite:
    "read the row FOR UPDATE in the transaction that writes it, or repeat what was read in the WHERE of the UPDATE.",
  conflict: "lock rows in one order, and retry the transaction after a deadlock or a serialization failure.",
  upsert: "ON CONFLICT",
  error: "do the reads and writes that belong together in one transaction, with a row lock.",
};

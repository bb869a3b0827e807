/** Formats the observations of SQL front ends as sentences for the explanation of a failure. */
import type { Access } from "../../checkers/lost-updates/record.ts";
import type { Sentences } from "../../run/definition/sentences.ts";
import type { InternalRecord, RefusedRecord, StatementRecord } from "../../systems/sql/records.ts";
import { txnSentences } from "../txn/sentences.ts";

const SQL_MAX = 108;
const ROWS_MAX = 60;

export function sqlSentences(): Sentences {
  /** Maps each client to the rows that its current statement has accessed so far. */
  const rows = new Map<string | null, string[]>();
  return {
    ...txnSentences(),
    "sql.access": (access: Access) => {
      if (access.type !== "commit")
        rows.set(access.client, [...(rows.get(access.client) ?? []), `${access.table} ${access.row}`]);
      return null;
    },
    "sql.statement": ({ client, transaction, sql, parameters, tag, code, ...result }: StatementRecord, host) => {
      const used = rows.get(client) ?? [];
      rows.delete(client);
      const from = client?.split(":")[0] ?? host;
      const values = result.rows.map((row) => `(${row.map(String).join(", ")})`).join(" ");
      const filled = sql.replace(/\$(\d+)/g, (name, n) =>
        n <= parameters.length ? (parameters[n - 1] ?? "NULL") : name,
      );
      const outcome = brief(values, ROWS_MAX) || (tag ?? `error ${code}`);
      // The workloads write unique numbers, and violation messages cite them, so these numbers link a statement to a
      // violation. Single digits are too common to identify a row.
      const numbers = `${filled} ${values}`.match(/\b\d\d+\b/g) ?? [];
      return {
        text: `runs ${brief(filled)} -> ${outcome} (transaction ${transaction}, for ${from})`,
        about: [`transaction ${host}/${transaction}`, from, ...used, ...numbers],
      };
    },
    "sql.refused": ({ feature, sql }: RefusedRecord) => `refuses ${brief(sql)}: ${feature}`,
    "sql.internal": ({ message, sql }: InternalRecord) => `has an internal error in ${brief(sql)}: ${message}`,
    "sql.statement-restarted": () => "restarts a statement",
    "txn.part-written": () => "writes a part of a large commit",
    "txn.parts-recovered": () => "undoes the parts of an unfinished commit",
    "txn.locks-recovering": () => "tries a commit again after the loss of a lock",
  };
}

/**
 * Collapses whitespace and shortens the text to about `lengthMax` characters. It cuts out the middle, because a
 * statement's WHERE condition is at the end.
 */
function brief(whole: string, lengthMax = SQL_MAX): string {
  const text = whole.replace(/\s+/g, " ").trim();
  return text.length > lengthMax ? `${text.slice(0, lengthMax / 3)}…${text.slice((-lengthMax * 2) / 3)}` : text;
}

/** A SQL session that a program uses directly, without a socket. */
import { SqlError } from "../errors.ts";
import type { ResultColumn, Row } from "../execution.ts";
import type { Backend } from "./backend.ts";
import { checkParameterCount } from "./portals.ts";
import type { Sink } from "./run.ts";

export type QueryResult = {
  /** The result columns, or null for a statement without a result set, such as an INSERT without RETURNING. */
  readonly columns: readonly ResultColumn[] | null;
  readonly rows: readonly Row[];
  readonly tag: string;
};

export type Session = {
  /**
   * Runs one statement with parameters in text format, or any number of statements without parameters. Resolves with
   * the result of the last statement, or rejects with SqlError. Concurrent calls run one after another, in call order.
   */
  query(sql: string, parameters?: readonly (string | null)[]): Promise<QueryResult>;
  /** Cancels the running statement, which fails with the SQLSTATE 57014. A commit is never cancelled. */
  cancel(): void;
  /** Ends the running statement, rolls back, and releases all locks. */
  close(): Promise<void>;
};

export function sessionOf(open: (onFatal: () => void) => Backend): Session {
  let latest: Promise<unknown> = Promise.resolve();
  const close = (): Promise<void> => {
    backend.terminate(new SqlError("08003", "the session is closed"));
    return latest.then(() => backend.close());
  };
  const backend = open(close);
  return {
    query: (sql, parameters = []) => {
      const result = latest.then(() => collect(backend, sql, parameters));
      latest = result.catch(() => {});
      return result;
    },
    cancel: () => backend.cancel(),
    close,
  };
}

async function collect(backend: Backend, sql: string, texts: readonly (string | null)[]): Promise<QueryResult> {
  const newResult = (): { columns: QueryResult["columns"]; rows: Row[] } => ({ columns: null, rows: [] });
  let current = newResult();
  let last: QueryResult = { ...current, tag: "" };
  const sink: Sink = {
    columns: (columns) => {
      current.columns = columns;
    },
    rows: (rows) => {
      for (const row of rows) current.rows.push(row);
    },
    end: (tag) => {
      last = { ...current, tag };
      current = newResult();
    },
  };
  backend.wake();
  try {
    await (texts.length === 0 ? backend.runScript(sql, sink) : runWith(backend, sql, texts, sink));
    return last;
  } catch (error) {
    throw backend.fail(error);
  } finally {
    backend.rest();
  }
}

async function runWith(backend: Backend, sql: string, texts: readonly (string | null)[], sink: Sink): Promise<void> {
  await backend.prepare("", sql, []);
  const prepared = backend.prepared("");
  checkParameterCount(prepared, "", texts.length);
  const zoneUs = backend.context.settings.zoneUs();
  const parameters = texts.map((text, i) => (text === null ? null : prepared.parameterTypes[i]!.parse(text, zoneUs)));
  backend.context.portals.bind("", { prepared, parameters, isBinary: [], run: null }, 0);
  sink.end((await backend.execute("", Infinity, sink))!);
  await backend.sync();
}

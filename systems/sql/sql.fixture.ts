/** A front end with a store of its own, on one simulated host. */
import { expect } from "vitest";
import { withNodeEngine } from "../../runtime/engine/engine.ts";
import { Control } from "../../sim/control.ts";
import type { Host } from "../../sim/host.ts";
import { startEmbeddedStore, type TransactionClient } from "../transactions/index.ts";
import { type QueryResult, type Session, type SqlEngine, type SqlEngineOptions, SqlError, sqlEngine } from "./index.ts";
import { loadParser } from "./node/parser.ts";
import { textsOf } from "./session/observing.ts";

type Parameters = readonly (string | number | null)[];

/** One session. A call resolves with the rows of its last statement, as text. */
export type Sql = ((text: string, parameters?: Parameters) => Promise<(string | null)[][]>) & {
  readonly session: Session;
  result(text: string, parameters?: Parameters): Promise<QueryResult>;
  /** Fails the test unless the statement fails. */
  error(text: string, parameters?: Parameters): Promise<SqlError>;
};

export type Stage = {
  readonly sql: Sql;
  readonly host: Host;
  readonly db: TransactionClient;
  readonly engine: SqlEngine;
  /** What the front end has published on "sql.refused". */
  readonly refused: readonly unknown[];
  connect(): Sql;
  /** Leaves no free space on the disk, until the returned function is called. */
  fillDisk(): () => void;
  sleep(delayUs: number): Promise<void>;
};

const LIMIT_US = 600_000_000;

/** Runs `body` as the host's program, in virtual time. An internal error (XX000) fails the test. */
export async function withSql(
  body: (stage: Stage) => Promise<void>,
  options: Omit<SqlEngineOptions, "parse"> = {},
): Promise<void> {
  const parse = await loadParser();
  const [refused, bugs, outcomes]: [unknown[], unknown[], Promise<void>[]] = [[], [], []];
  const observe: Host["observe"] = (kind, data) => {
    if (kind === "sql.refused") refused.push(data());
    if (kind === "sql.internal") bugs.push(data());
  };
  const run = async (host: Host, fillDisk: Stage["fillDisk"]): Promise<void> => {
    const { db } = await startEmbeddedStore(host, { encoding: "latin1" });
    const engine = sqlEngine({ ...host, observe }, db, { ...options, parse });
    const connect = (): Sql => sqlOf(engine.connect());
    await body({
      sql: connect(),
      host,
      db,
      engine,
      refused,
      connect,
      fillDisk,
      sleep: (delayUs) => host.timers.sleep(delayUs),
    });
  };
  await withNodeEngine({}, async (engine) => {
    const control = new Control({ seed: "sql", engine });
    const program = (host: Host): void => {
      const full = { kind: "disk-full", freeBytes: 0, shrinkBytesPerSecond: 0 } as const;
      const outcome = run(host, () =>
        control.host("n").disk.setFault({ ...full, fault: { index: 0, kind: full.kind, effects: 0 } }),
      );
      const end = (): number => outcomes.push(outcome);
      outcome.then(end, end);
    };
    control.addHost({ name: "n", program });
    control.boot("n", true);
    const { uncaught } = control.world.properties;
    while (outcomes.length + uncaught.length === 0 && control.nowUs < LIMIT_US)
      await control.run(control.nowUs + 50_000);
    expect(uncaught).toEqual([]);
  });
  expect(bugs).toEqual([]);
  await (outcomes[0] ?? expect.fail("The test waits for something that does not happen."));
}

export function sqlOf(session: Session): Sql {
  const result: Sql["result"] = (text, parameters = []) =>
    session.query(
      text,
      parameters.map((value) => (value === null ? null : String(value))),
    );
  const error: Sql["error"] = async (text, parameters) => {
    const outcome = await result(text, parameters).catch((thrown: unknown) => thrown);
    return outcome instanceof SqlError ? outcome : expect.fail(`It did not fail: ${text}`);
  };
  const rows = async (text: string, parameters?: Parameters): ReturnType<Sql> => {
    const { columns, rows } = await result(text, parameters);
    const types = (columns ?? []).map(({ type }) => type);
    return rows.map((row) => textsOf(row, types));
  };
  return Object.assign(rows, { session, result, error });
}
